import type { PageState, PageView } from '../../../src/http/page/view.ts';

export interface FakeView {
  readonly view: PageView;
  /** Makes this the state that the page shows, as a new report would. */
  show(state: PageState): void;
  stop(): void;
  /** How many listeners wait for reports. */
  listeners(): number;
}

/** An agent that says what the test tells it to say. */
export function createFakePageView(first: PageState): FakeView {
  let state = first;
  const onReport = new Set<() => void>();
  const stopping = new AbortController();
  return {
    view: {
      report: () => state.report,
      state: (nowMs) => ({ ...state, nowMs }),
      onReport(listener) {
        const tell = () => listener(state.report);
        onReport.add(tell);
        return () => onReport.delete(tell);
      },
      stopSignal: stopping.signal,
    },
    show(next) {
      state = next;
      for (const listener of onReport) listener();
    },
    stop: () => stopping.abort(),
    listeners: () => onReport.size,
  };
}
