import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { Consumer } from "../../../lib/api/index.ts";
import { isVisible, type Live, notLoaded, pause, toFailure } from "./live.ts";
import { fetchJson, type JsonResponse } from "./request.ts";

/** Something that clients can depend on. `prefix` selects all keys that begin with it. */
export type Subject =
	| { readonly service: string }
	| { readonly node: string }
	| { readonly key: string }
	| { readonly prefix: string };

/** The default polling interval. These lists are not streamed, because agents report them only every few seconds. */
const pollMsDefault = 3_000;
/** Slow requests are polled less often, so that a tab does not keep a large datacenter busy. */
const slowFactor = 5;
const slowPollMsMax = 10_000;
/** The polling interval after a 403. Permissions rarely change, and the agent logs each denied request. */
const deniedPollMs = 60_000;

export function readConsumers(subject: Subject, signal: AbortSignal): Promise<JsonResponse<readonly Consumer[]>> {
	return fetchJson(`v1/disco/consumers?${new URLSearchParams({ ...subject })}`, signal);
}

/** Polls for data while the tab is visible. Give the component a `key` if `read` depends on its props. */
export function usePolled<T>(read: (signal: AbortSignal) => Promise<JsonResponse<T>>, pollMs = pollMsDefault): Live<T> {
	const state = useSignal<Live<T>>(notLoaded);
	const visible = isVisible.value;

	useEffect(() => {
		if (!visible) return;

		const controller = new AbortController();
		const poll = async () => {
			while (!controller.signal.aborted) {
				const startMs = performance.now();
				try {
					const { value, isPartial } = await read(controller.signal);
					state.value = { value, isPartial, failure: undefined, readAt: new Date() };
				} catch (error) {
					if (controller.signal.aborted) return;
					const since = state.peek().failure?.since ?? new Date();
					state.value = { ...state.peek(), failure: toFailure(error, since) };
				}

				const slowMs = Math.min(slowFactor * (performance.now() - startMs), slowPollMsMax);
				await pause(state.peek().failure?.status === 403 ? deniedPollMs : Math.max(pollMs, slowMs));
			}
		};

		void poll();
		return () => controller.abort();
	}, [visible]);

	return state.value;
}
