import { reportUnsupportedTool } from '../argparse/unsupported-tool.ts';

reportUnsupportedTool(
  'kafka-jmx',
  'it reads the MBeans of a Java process, and Streamkeeper does not run on a JVM',
);
