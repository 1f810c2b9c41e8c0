import { sayWhyNot } from '../argparse/unsupported-tool.ts';

sayWhyNot('kafka-jmx', 'it reads the MBeans of a Java process, and this is none');
