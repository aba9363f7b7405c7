// `org.forgerock.util.promise.Promise`, always fulfilled: the host answers before `send` returns.

import { lambda } from "../java/elements.js";
import { JavaObject } from "../java/object.js";

export class Promise extends JavaObject {
  static className = "org.forgerock.util.promise.Promise";

  #result;

  constructor(result) {
    super();
    this.#result = result;
  }

  get() {
    return this.#result;
  }

  getOrThrow() {
    return this.#result;
  }

  getOrThrowUninterruptibly() {
    return this.#result;
  }

  isDone() {
    return true;
  }

  isCancelled() {
    return false;
  }

  cancel() {
    return false;
  }

  /** Returns a promise of what the function makes of the result. */
  then(onResult) {
    return new Promise(lambda(onResult)(this.#result));
  }

  thenOnResult(onResult) {
    lambda(onResult)(this.#result);
    return this;
  }

  /** Returns the promise that the function makes of the result. */
  thenAsync(onResult) {
    return lambda(onResult)(this.#result);
  }

  thenAlways(action) {
    lambda(action)();
    return this;
  }

  thenFinally(action) {
    return this.thenAlways(action);
  }

  thenCatch() {
    return this;
  }

  thenOnException() {
    return this;
  }
}
