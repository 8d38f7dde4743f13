/** Lists the pods that the output of `rollout` reports as evicted, in their order. */
export function listEvictedPods(output: string): string[] {
  return output.match(/(?<=Evicted )\S+/g) ?? [];
}
