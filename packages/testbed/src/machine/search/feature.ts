/**
 * A feature is named by a list of parts, and equal lists give the same object. Each step reaches
 * dozens of features, and joining their parts to a text would cost more than its handler.
 */
export class Feature {
  #longer: Map<unknown, Feature> | undefined;

  /** Returns the feature with these further parts, which are compared as the keys of a Map are. */
  with(parts: readonly unknown[]): Feature {
    let feature: Feature = this;
    for (const part of parts) {
      feature.#longer ??= new Map();
      let next = feature.#longer.get(part);
      if (next === undefined) {
        next = new Feature();
        feature.#longer.set(part, next);
      }
      feature = next;
    }
    return feature;
  }
}
