import type { UserEvent } from "../../protocol/api/index.ts";
import type { Page } from "./live.ts";
import { fetchJson, sendWrite } from "./request.ts";

/** Reads the events that this agent has received recently, newest first. */
export async function readUserEvents(signal: AbortSignal): Promise<Page<readonly UserEvent[]>> {
	const path = "v1/event/list";
	const { value, index, isPartial } = await fetchJson<readonly UserEvent[]>(path, signal);
	return { value: value.toReversed(), watched: { path, index }, isPartial };
}

interface NewEvent {
	readonly name: string;
	readonly payload: string;
	/** The filters are regular expressions. An empty filter matches everything. */
	readonly node: string;
	readonly service: string;
	readonly tag: string;
}

export async function fireEvent({ name, payload, ...filters }: NewEvent): Promise<void> {
	const query = new URLSearchParams(Object.entries(filters).filter(([, value]) => value !== ""));
	await sendWrite("PUT", `v1/event/fire/${encodeURIComponent(name)}?${query}`, payload);
}
