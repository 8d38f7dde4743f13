/**
 * Gives up on the pods of a lost node. Kubernetes shows such a node and its pods as Ready for about
 * 50 s, while every exec, port-forward, proxy and log request to them hangs until its own timeout.
 */
import { setMaxListeners } from 'node:events';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import type { Kubectl, KubectlResult } from '../../kubectl/kubectl.ts';
import type { PodObject } from '../../kubectl/objects.ts';

/** The times for which a kubelet may leave all requests unanswered. */
export interface KubeletTimeouts {
  /**
   * After this time, a port-forward tests the kubelet. It needs no process in a container, so it
   * starts even on a node that is too busy to run an exec in time.
   */
  readonly checkAfterMs: number;
  /** The timeout if another kubelet has answered, which shows that the path to the cluster works. */
  readonly comparedMs: number;
  /** In a slow cluster, a kubelet has at least this long after the first answer of another one. */
  readonly afterFirstAnswerMs: number;
  /** The timeout if no kubelet has answered. */
  readonly aloneMs: number;
}

const KUBELET_TIMEOUTS: KubeletTimeouts = {
  checkAfterMs: 2_000,
  comparedMs: 8_000,
  afterFirstAnswerMs: 4_000,
  aloneMs: 15_000,
};

const POLL_INTERVAL_MS = 100;
/** Any port serves for the test, because nothing connects through that port-forward. */
const CHECK_PORT = 4888;

/** The requests that one inspection sends to pods. */
export interface KubeletRequests {
  /**
   * Returns the client for exec, port-forward, proxy and log requests to a pod. Its calls fail with
   * `aborted` once the pod's kubelet is considered lost.
   */
  getClient(pod: PodObject): Kubectl;
  isUnreachable(pod: PodObject): boolean;
  /**
   * Tests the pod's kubelet before a step that would wait for it through the API server. Resolves
   * to the reason if the kubelet is considered lost, and otherwise to null.
   */
  check(pod: PodObject): Promise<string | null>;
  /** Gives up on a node that Kubernetes reports as lost, unless its kubelet has answered. */
  skipLostNode(node: string): void;
  /** Ends the timer and the remaining requests. */
  end(): void;
}

interface Kubelet {
  /** The subject of messages, such as `the kubelet of node a`. */
  readonly title: string;
  /** The reason of the abort is the error message of all remaining requests. */
  readonly controller: AbortController;
  hasAnswered: boolean;
  pendingCount: number;
  silence: { readonly sinceMs: number; readonly pod: PodObject; isChecked: boolean } | null;
}

/**
 * Tracks the requests to each node's kubelet, and aborts them if that kubelet answers none in time.
 * It measures real time instead of using the injected clock, because kubectl runs in real time too.
 */
export function trackKubeletRequests(
  kubectl: Kubectl,
  timeouts: KubeletTimeouts = KUBELET_TIMEOUTS,
): KubeletRequests {
  const kubelets = new Map<string, Kubelet>();
  let firstAnswerMs: number | null = null;
  // A running kubectl keeps the process alive. The timer must not, because an inspection can be abandoned.
  const timer = setInterval(() => kubelets.forEach(enforceTimeout), POLL_INTERVAL_MS).unref();

  function getKubelet(owner: string): Kubelet {
    const kubelet = kubelets.get(owner) ?? createKubelet(owner);
    kubelets.set(owner, kubelet);
    return kubelet;
  }

  function getKubeletOfPod({ metadata, spec }: PodObject): Kubelet {
    return getKubelet(spec.nodeName ? `node ${spec.nodeName}` : `pod ${metadata.name}`);
  }

  function enforceTimeout(kubelet: Kubelet): void {
    const { silence, controller } = kubelet;
    if (silence === null || kubelet.hasAnswered || controller.signal.aborted) return;
    if (kubelet.pendingCount === 0) {
      // The requests have failed without reaching the kubelet, for example because of RBAC.
      kubelet.silence = null;
      return;
    }
    const nowMs = performance.now();
    const silentMs = nowMs - silence.sinceMs;
    const isOverdue =
      firstAnswerMs === null
        ? silentMs >= timeouts.aloneMs
        : silentMs >= timeouts.comparedMs && nowMs - firstAnswerMs >= timeouts.afterFirstAnswerMs;
    if (isOverdue) {
      controller.abort(
        `${kubelet.title} answered no request within ${Math.round(silentMs / 1000)} s`,
      );
    } else if (silentMs >= timeouts.checkAfterMs && !silence.isChecked) {
      silence.isChecked = true;
      // A failed test adds nothing to the silence of the other requests.
      checkKubelet(silence.pod).catch(() => {});
    }
  }

  async function checkKubelet(pod: PodObject): Promise<string | null> {
    // A kubelet counts as lost only while a request to it is pending, so the port-forward's own
    // timeout must be longer than `aloneMs`.
    const forward = await getClient(pod).forward(
      pod.metadata.name,
      CHECK_PORT,
      2 * timeouts.aloneMs,
    );
    if (typeof forward !== 'string') forward.close();
    const { signal } = getKubeletOfPod(pod).controller;
    return signal.aborted ? String(signal.reason) : null;
  }

  function getClient(pod: PodObject): Kubectl {
    const kubelet = getKubeletOfPod(pod);
    const { signal } = kubelet.controller;
    // The time counts from the start of kubectl, because a call may first wait in a queue.
    const onStart = (): void => {
      kubelet.silence ??= { sinceMs: performance.now(), pod, isChecked: false };
    };
    async function track<T>(request: Promise<T>, isAnswer: (result: T) => boolean): Promise<T> {
      kubelet.pendingCount += 1;
      try {
        const result = await request;
        if (isAnswer(result)) {
          kubelet.hasAnswered = true;
          firstAnswerMs ??= performance.now();
        }
        return result;
      } finally {
        kubelet.pendingCount -= 1;
      }
    }
    return {
      run: (args, limits) =>
        track(kubectl.run(args, { ...limits, signal, onStart }), isAnswerOfKubelet),
      forward(name, port, timeoutMs) {
        onStart();
        const request = kubectl.forward(name, port, timeoutMs, signal);
        return track(request, (result) => typeof result !== 'string');
      },
      end: () => kubectl.end(),
    };
  }

  return {
    getClient,
    check: checkKubelet,
    isUnreachable: (pod) => getKubeletOfPod(pod).controller.signal.aborted,
    skipLostNode(node) {
      const { hasAnswered, controller, title } = getKubelet(`node ${node}`);
      if (!hasAnswered)
        controller.abort(`${title} has stopped reporting, and the node is NotReady`);
    },
    end() {
      clearInterval(timer);
      for (const { controller } of kubelets.values()) controller.abort('the inspection has ended');
    },
  };
}

function createKubelet(owner: string): Kubelet {
  const controller = new AbortController();
  // Each running request listens to the signal, and Node.js warns about more than ten listeners.
  setMaxListeners(0, controller.signal);
  const title = `the kubelet of ${sanitizeLine(owner)}`;
  return { title, controller, hasAnswered: false, pendingCount: 0, silence: null };
}

/** Other failures, such as `forbidden`, come from the API server and say nothing about the kubelet. */
function isAnswerOfKubelet(result: KubectlResult): boolean {
  return result.kind === 'ok' || result.out.length > 0 || result.why === 'no-such-program';
}
