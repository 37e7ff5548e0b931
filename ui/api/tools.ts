import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { Consumer } from "../../protocol/api/index.ts";
import { isVisible, type Live, notLoaded, pause, withFailure } from "./live.ts";
import { fetchJson, type JsonResponse } from "./request.ts";

/** Something that clients can depend on: a service, a node, a key, or all keys that begin with a prefix. */
export type Subject =
	| { readonly service: string }
	| { readonly node: string }
	| { readonly key: string }
	| { readonly prefix: string };

/**
 * The default polling interval. Consumers are polled rather than streamed, because agents report them only every few
 * seconds.
 */
const pollMsDefault = 3_000;
/**
 * The pause after a request is at least this many times as long as the request took, up to `slowPollMsMax`. This keeps
 * an open tab from adding much load to a large datacenter.
 */
const slowFactor = 5;
const slowPollMsMax = 10_000;
/** The polling interval after a 403. Permissions rarely change, and the agent logs each denied request. */
const deniedPollMs = 60_000;

/** Reads the programs that currently use a service, node or key. */
export function readConsumers(subject: Subject, signal: AbortSignal): Promise<JsonResponse<readonly Consumer[]>> {
	return fetchJson(`v1/disco/consumers?${new URLSearchParams({ ...subject })}`, signal);
}

/**
 * Polls for data while the tab is visible. Later versions of `read` are ignored, so if `read` depends on props, give
 * the calling component a `key` that remounts it when they change.
 */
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
					state.value = withFailure(state.peek(), error);
				}

				const slowMs = Math.min(slowFactor * (performance.now() - startMs), slowPollMsMax);
				const isDenied = state.peek().failure?.status === 403;
				await pause(isDenied ? deniedPollMs : Math.max(pollMs, slowMs));
			}
		};

		void poll();
		return () => controller.abort();
	}, [visible]);

	return state.value;
}
