import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

/**
 * Loads data when the component mounts and whenever `dependencies` change. A superseded request is
 * aborted and its result ignored. The previous data stays available while the next is loading.
 *
 * @param {(signal: AbortSignal) => Promise<any>} load
 * @returns {{data: any, error: Error | undefined, loading: boolean, reload: () => void}}
 */
export function useRequest(load, dependencies) {
  const [state, setState] = useState({ loading: true });
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    const controller = new AbortController();
    const finish = (result) => controller.signal.aborted || setState({ ...result, loading: false });
    setState(({ data }) => ({ data, loading: true }));
    (async () => load(controller.signal))().then(
      (data) => finish({ data }),
      (error) => finish({ error }),
    );
    return () => controller.abort();
  }, [...dependencies, attempt]);
  return { ...state, reload: () => setAttempt((count) => count + 1) };
}

/**
 * Runs a task now, and again `intervalMs` after each run has ended, so that runs never overlap.
 * Pauses while the tab is hidden. The task must handle its own errors.
 *
 * @param {(signal: AbortSignal) => Promise<void>} task the signal is aborted when polling stops
 * @returns {() => void} a function that stops polling
 */
export function poll(task, intervalMs) {
  const controller = new AbortController();
  const { signal } = controller;
  let timer;
  let running = false;
  async function run() {
    clearTimeout(timer);
    if (running || document.hidden || signal.aborted) return;
    running = true;
    try {
      await task(signal);
    } finally {
      running = false;
      timer = setTimeout(run, intervalMs);
    }
  }
  document.addEventListener("visibilitychange", run, { signal });
  run();
  return () => controller.abort();
}

/** Returns `[ref, width]`, where `width` follows the content width of the element given `ref`. */
export function useWidth() {
  const ref = useRef();
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry.contentRect.width)));
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return [ref, width];
}
