/** A value that kafkajs declares as `any`. Programs use it without a check, so `unknown` would not compile. */
export type Untyped = any;
