/** A FIFO queue with constant-time push and shift. `Array.shift` copies a long array on every call. */
export class Fifo<T> {
  private values: (T | undefined)[] = [];
  private head = 0;

  get length(): number {
    return this.values.length - this.head;
  }

  push(value: T): void {
    this.values.push(value);
  }

  peek(): T | undefined {
    return this.values[this.head];
  }

  shift(): T | undefined {
    const value = this.values[this.head];
    if (this.head < this.values.length) {
      this.values[this.head] = undefined;
      this.head += 1;
    }
    // Compacts occasionally so that the consumed prefix does not keep growing.
    if (this.head > 1024 && this.head * 2 > this.values.length) {
      this.values = this.values.slice(this.head);
      this.head = 0;
    }
    return value;
  }

  /** Removes and returns the values before the first one that fails `test`. */
  shiftWhile(test: (value: T) => boolean): T[] {
    const values: T[] = [];
    while (this.length > 0 && test(this.peek() as T)) values.push(this.shift() as T);
    return values;
  }

  /** Removes the values after the last one that fails `test`. */
  popWhile(test: (value: T) => boolean): void {
    while (this.length > 0 && test(this.values.at(-1) as T)) this.values.pop();
  }

  toArray(): T[] {
    return this.values.slice(this.head) as T[];
  }

  /** Removes and returns all values. */
  drain(): T[] {
    const values = this.toArray();
    this.values = [];
    this.head = 0;
    return values;
  }
}
