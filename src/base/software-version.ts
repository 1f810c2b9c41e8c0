/** The package version reported to brokers and users. */
export const SOFTWARE_VERSION = '0.14.0';
