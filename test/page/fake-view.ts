import type { PageState, StatusPageDataProvider } from '../../src/page/view.ts';

export interface FakeView {
  readonly view: StatusPageDataProvider;
  /** Replaces the state and notifies the listeners, as a new report does. */
  show(state: PageState): void;
  stop(): void;
}

/** Creates a page view whose state the test controls. */
export function createFakePageView(first: PageState): FakeView {
  let state = first;
  const onReport = new Set<() => void>();
  const stopping = new AbortController();
  return {
    view: {
      report: () => state.report,
      refresh: () => Promise.resolve(),
      state: (nowMs) => ({ ...state, nowMs }),
      onReport(listener) {
        const notify = () => listener(state.report);
        onReport.add(notify);
        return () => onReport.delete(notify);
      },
      stopSignal: stopping.signal,
    },
    show(next) {
      state = next;
      for (const listener of onReport) listener();
    },
    stop: () => stopping.abort(),
  };
}
