/** Types that accept as much as those of kafkajs do. */

/** A value that kafkajs declares as `any`. Programs use it without a check, so `unknown` would not compile. */
export type Untyped = any;

// Unlike a union of numbers, an enum accepts any `number`. It matches the enum of kafkajs that has its name.
export declare enum logLevel {
  NOTHING = 0,
  ERROR = 1,
  WARN = 2,
  INFO = 4,
  DEBUG = 5,
}

export declare enum CompressionTypes {
  None = 0,
  GZIP = 1,
  Snappy = 2,
  LZ4 = 3,
  ZSTD = 4,
}
