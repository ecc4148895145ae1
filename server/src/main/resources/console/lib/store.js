import { useLayoutEffect, useState } from "preact/hooks";

/** Creates an observable value that several components share. */
export function createStore(value) {
  const listeners = new Set();
  return {
    get: () => value,
    set(next) {
      value = next;
      listeners.forEach((listener) => listener(value));
    },
    /** Calls the listener after each change, until the returned function is called. */
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

/** Returns the value of a store, and renders the component again whenever it changes. */
export function useStore(store) {
  const [, setValue] = useState(store.get());
  useLayoutEffect(() => store.subscribe(setValue), [store]);
  return store.get();
}
