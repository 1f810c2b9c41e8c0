import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';

/** The used parts of Puppeteer, which is installed only for Firefox. */
export interface Browser {
  newPage(): Promise<Tab>;
  version(): Promise<string>;
  close(): Promise<void>;
}

export interface Tab {
  on(event: 'pageerror', listener: (error: Error) => void): void;
  goto(url: string): Promise<unknown>;
  bringToFront(): Promise<void>;
  evaluate<T>(expression: string): Promise<T>;
  locator(selector: string): {
    click(): Promise<void>;
    fill(value: string): Promise<void>;
    wait(): Promise<unknown>;
  };
  screenshot(options: { path: string }): Promise<unknown>;
}

export async function launchFirefox(toolbox: Toolbox): Promise<Browser> {
  const puppeteer = createRequire(join(await toolbox.puppeteer(), 'package.json'))('puppeteer-core');
  return puppeteer.launch({
    browser: 'firefox',
    executablePath: await toolbox.firefox(),
    defaultViewport: { width: 1440, height: 800 },
  });
}
