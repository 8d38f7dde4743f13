/**
 * The largest replica count for which `inject` lists the pods of a workload. It is far above the
 * size of any supported ensemble.
 */
export const MAX_REPLICAS = 10_000;

/** Thrown if a manifest declares more than `MAX_REPLICAS` pods for one workload. */
export class TooManyReplicasError extends Error {
  constructor(workload: string, count: number) {
    super(
      `${workload} has ${count} replicas, which exceeds the limit of ${MAX_REPLICAS}; correct the number, or remove that object from the input`,
    );
  }
}
