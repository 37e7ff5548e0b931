import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { Consumer } from "../../../lib/api/index.ts";
import { failureOf, isVisible, type Live, pause, unread } from "./live.ts";
import { type Answer, ask } from "./request.ts";

/** What clients may depend on. `prefix` means all keys that begin with it. */
export type Subject =
	| { readonly service: string }
	| { readonly node: string }
	| { readonly key: string }
	| { readonly prefix: string };

/** Time between two reads, because these lists are not streamed: agents report them every few seconds. */
const pollMs = 3_000;
/** Permissions rarely change, and the agent logs each refusal. */
const refusedPollMs = 60_000;

export function readConsumers(subject: Subject, signal: AbortSignal): Promise<Answer<readonly Consumer[]>> {
	return ask(`v1/disco/consumers?${new URLSearchParams({ ...subject })}`, signal);
}

/** Reads data every few seconds while the tab is visible. Give the component a `key` if `read` depends on its properties. */
export function usePolled<T>(read: (signal: AbortSignal) => Promise<Answer<T>>): Live<T> {
	const state = useSignal<Live<T>>(unread);
	const visible = isVisible.value;
	useEffect(() => {
		if (!visible) return;
		const ended = new AbortController();
		const poll = async () => {
			while (!ended.signal.aborted) {
				try {
					const { value, isPartial } = await read(ended.signal);
					state.value = { value, isPartial, failure: undefined, readAt: new Date() };
				} catch (error) {
					if (ended.signal.aborted) return;
					const since = state.peek().failure?.since ?? new Date();
					state.value = { ...state.peek(), failure: failureOf(error, since) };
				}
				await pause(state.peek().failure?.status === 403 ? refusedPollMs : pollMs);
			}
		};
		void poll();
		return () => ended.abort();
	}, [visible]);
	return state.value;
}
