import { ClusterImage, type ImageChange } from './cluster-image.ts';

/** Called synchronously for every new image. */
export type ImageListener = (image: ClusterImage, before: ClusterImage) => void;

/** Holds a broker's current cluster image. */
export class MetadataCache {
  #image = ClusterImage.empty;
  readonly #listeners = new Set<ImageListener>();

  get image(): ClusterImage {
    return this.#image;
  }

  apply(change: ImageChange): void {
    const before = this.#image;
    this.#image = before.with(change);
    for (const listener of [...this.#listeners]) listener(this.#image, before);
  }

  /** Returns a function that removes the listener. */
  listen(listener: ImageListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
