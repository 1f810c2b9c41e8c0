/**
 * Runs `work` with another `process.platform`. Restores the property and not only its value, because
 * `npm run test:macos` defines a getter, which later tests in the process need.
 */
export async function withPlatform(value: NodeJS.Platform, work: () => unknown): Promise<void> {
  const original = Object.getOwnPropertyDescriptor(process, 'platform') as PropertyDescriptor;
  Object.defineProperty(process, 'platform', { value });
  try {
    await work();
  } finally {
    Object.defineProperty(process, 'platform', original);
  }
}
