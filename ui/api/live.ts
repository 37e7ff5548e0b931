import { computed, type ReadonlySignal, signal, useComputed, useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { openChanges } from "./changes.ts";
import type { Watched } from "./event-stream.ts";
import { isDenial, StatusError } from "./request.ts";
import { mayStream } from "./stream-turn.ts";

/** Data that a page keeps up to date. During a failure other than a denial, the last value is kept. */
export interface Live<T> {
	readonly value: T | undefined;
	readonly failure: Failure | undefined;
	/** Whether entries are missing because the token may not read them. */
	readonly isPartial: boolean;
	/** When `value` was read. */
	readonly readAt: Date | undefined;
}

/** The state before the first response. */
export const notLoaded: Live<never> = { value: undefined, isPartial: false, failure: undefined, readAt: undefined };

export interface Failure {
	readonly message: string;
	/** The HTTP status, or 0 if there was no response. */
	readonly status: number;
	readonly since: Date;
}

export interface Interruption extends Failure {
	/** The time of the last good response. */
	readonly answeredAt: Date;
}

/** The result of one read of a page's data. */
export interface Page<T> {
	readonly value: T;
	/** The endpoint whose changes affect the value. Without one, the data is polled every few seconds. */
	readonly watched?: Watched;
	/** Whether entries are missing because the token may not read them. */
	readonly isPartial: boolean;
}

/** Reads the data of a page. */
type Read<T> = (signal: AbortSignal) => Promise<Page<T>>;

/** Rows are redrawn at most this often. */
export const redrawMs = 250;
/** Time between attempts while the agent cannot be reached. */
export const retryMs = 2_000;
/** The polling interval for data that has no stream. */
const pollMs = 3_000;

/** Whether the tab is in the foreground. */
export const isVisible = signal(!document.hidden);
document.addEventListener("visibilitychange", () => {
	isVisible.value = !document.hidden;
});

/** The failure that keeps the pages from updating, or undefined while they are live. */
export const interruption = signal<Interruption | undefined>(undefined);

/**
 * Set while the data on the pages may be out of date, because the agent does not respond or has no leader. A denial
 * does not count, because it removes the data.
 */
export const staleness = computed(() => (interruption.value?.status === 403 ? undefined : interruption.value));

/** Passes new data to the page. */
export type Show<T> = (data: Pick<Page<T>, "value" | "isPartial">) => void;

/**
 * Passes data to `show`, and again after each change. It returns or throws when it gets no more updates, and is then
 * called again after `retryMs`.
 */
type Follow<T> = (show: Show<T>, signal: AbortSignal) => Promise<void>;

/**
 * Reads data, and reads it again after each change while the tab is visible. If `read` depends on props, give the
 * calling component a `key` that remounts it when they change.
 */
export function useLive<T>(read: Read<T>): ReadonlySignal<Live<T>> {
	return useFollowed((show, signal) => readOnEachChange(read, show, signal));
}

/**
 * Runs `follow` to keep data up to date while the tab is visible. A new `follow` function does not restart it, so the
 * function must behave the same on every render.
 */
export function useFollowed<T>(follow: Follow<T>): ReadonlySignal<Live<T>> {
	const state = useSignal<Live<T>>(notLoaded);
	const visible = isVisible.value;

	useEffect(() => {
		if (!visible) return;

		const controller = new AbortController();
		/** Whether the page is receiving changes. */
		let isUpToDate = false;
		const show: Show<T> = ({ value, isPartial }) => {
			isUpToDate = true;
			state.value = { value, isPartial, failure: undefined, readAt: new Date() };
		};

		const fail = (error: unknown) => {
			const readAt = isUpToDate ? currentAsOf(state.peek()) : state.peek().readAt;
			isUpToDate = false;
			state.value = withFailure({ ...state.peek(), readAt }, error);
		};

		void followWithRetries(follow, { show, fail }, controller.signal);
		return () => {
			controller.abort();
			// A hidden tab receives no changes, so its data is current only up to this moment.
			if (isUpToDate) state.value = { ...state.peek(), readAt: currentAsOf(state.peek()) };
		};
	}, [visible, mayStream.value]);

	return useComputed(() => state.value);
}

/** Returns until when data is known to be correct if its updates have not failed. A frozen agent causes no failure. */
export function currentAsOf({ readAt }: Live<unknown>): Date {
	const since = staleness.peek()?.answeredAt ?? new Date();
	return readAt !== undefined && readAt > since ? readAt : since;
}

/**
 * Reads secondary data once, and again when one of `inputs` changes. A failure is ignored and the old value is kept,
 * because the surrounding page already reports when the agent is unreachable.
 */
export function useRead<T>(read: (signal: AbortSignal) => Promise<T>, inputs: readonly unknown[]): T | undefined {
	const state = useSignal<T | undefined>(undefined);
	useEffect(() => {
		const controller = new AbortController();
		read(controller.signal).then(
			(value) => {
				if (!controller.signal.aborted) state.value = value;
			},
			() => {},
		);

		return () => controller.abort();
	}, inputs);
	return state.value;
}

interface FollowCallbacks<T> {
	readonly show: Show<T>;
	readonly fail: (error: unknown) => void;
}

/** Calls `follow` until the signal is aborted, retrying after each failure. */
async function followWithRetries<T>(
	follow: Follow<T>,
	{ show, fail }: FollowCallbacks<T>,
	signal: AbortSignal,
): Promise<void> {
	while (!signal.aborted) {
		const attempt = new AbortController();
		try {
			await follow(show, AbortSignal.any([signal, attempt.signal]));
		} catch (error) {
			if (signal.aborted) return;
			fail(error);
		} finally {
			attempt.abort();
		}
		await pause(retryMs);
	}
}

async function readOnEachChange<T>(read: Read<T>, show: Show<T>, signal: AbortSignal): Promise<void> {
	const page = await read(signal);
	show(page);

	const watched = mayStream.peek() ? page.watched : undefined;
	const changes = watched === undefined ? { next: () => pause(pollMs) } : openChanges(watched, signal);
	while (!signal.aborted) {
		await changes.next();
		// Wait briefly, so that a burst of changes causes only one read.
		await pause(redrawMs);
		if (!signal.aborted) show(await read(signal));
	}
}

export function pause(ms: number): Promise<void> {
	return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Returns the state after a failed read. A denial removes the value, because the token may no longer see it. */
export function withFailure<T>(live: Live<T>, error: unknown): Live<T> {
	return { ...(isDenial(error) ? notLoaded : live), failure: toFailure(error, live.failure?.since ?? new Date()) };
}

function toFailure(error: unknown, since: Date): Failure {
	if (error instanceof StatusError) return { message: error.message, status: error.status, since };
	return { message: "No connection to the agent", status: 0, since };
}
