import { BoundedMap } from "../lib/collections/bounded-map.ts";
import type { UserEvent } from "../protocol/api/index.ts";
import { callOptions, parseJson, type ReadOptions, type ReadResult, readResponse, toReadResult } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";

export interface EventFireOptions extends CallOptions {
	readonly payload?: string | Uint8Array | undefined;
	readonly node?: string | undefined;
	readonly service?: string | undefined;
	readonly tag?: string | undefined;
}

/** `/v1/event`: user events, which are distributed through gossip. */
export interface EventClient {
	fire(name: string, options?: EventFireOptions): Promise<UserEvent>;
	/**
	 * Lists the events that this agent has received recently, oldest first. The index is derived from the last event's
	 * ID, so it can go backwards.
	 */
	list(options?: EventListOptions): Promise<ReadResult<readonly UserEvent[]>>;
}

export type EventListOptions = ReadOptions & { readonly name?: string };

/** Maximum number of exact indexes to keep. Each pending watch needs one. */
const exactIndexesMax = 1_024;

export function createEventClient(requester: Requester): EventClient {
	/**
	 * Maps each rounded index that was returned to the caller to its exact value, so that a blocking query can send the
	 * exact index. Event indexes use all 64 bits, but a JavaScript number holds only 53.
	 */
	const exactIndexes = new BoundedMap<number, string>({ entriesMax: exactIndexesMax });

	async function list({ name, ...options }: EventListOptions = {}): Promise<ReadResult<readonly UserEvent[]>> {
		const path = v1("event", "list");
		const exactIndex = options.index === undefined ? undefined : exactIndexes.get(options.index);
		const response = await readResponse(requester, path, options, {
			name,
			...(exactIndex === undefined ? {} : { index: exactIndex }),
		});

		const result = toReadResult(response, parseJson<readonly UserEvent[]>(response.body.toString("utf8"), path));
		const index = response.headers["x-consul-index"];
		if (typeof index === "string" && !Number.isSafeInteger(result.index)) {
			exactIndexes.set(result.index, index);
		}
		return result;
	}

	return {
		list,
		async fire(name, options = {}) {
			const path = v1("event", "fire", name);
			const response = await requester.call({
				method: "PUT",
				path,
				query: { node: options.node, service: options.service, tag: options.tag },
				...callOptions(options),
				body: options.payload,
			});
			return parseJson<UserEvent>(response.body.toString("utf8"), path);
		},
	};
}
