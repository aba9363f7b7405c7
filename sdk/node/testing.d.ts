// The interface of quorate-sdk/testing.
import type { Caller } from './types.js';

/**
 * Permits every request in this process with this caller, or with none for `null`, until `resetCaller`.
 * Token sources return `test-token`. No node is contacted.
 * By default, the caller is the user `test-user` of the client `test-client`, without scopes.
 */
export function mockCaller(caller?: Partial<Caller> | null): void;

/** Restores the check and the token sources. */
export function resetCaller(): void;
