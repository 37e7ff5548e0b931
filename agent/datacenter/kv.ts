import { inSlices } from "../../lib/async/in-slices.ts";
import type { Clock } from "../../lib/env/index.ts";
import { type KvEndpoints, type Leadership, originOf, requireLeads, type Server } from "../endpoints/index.ts";
import type { KvHistoryRule } from "../state/index.ts";
import { changeKeys } from "./kv-change.ts";
import { pageOf } from "./kv-page.ts";
import type { LockDelays } from "./lock-delays.ts";

/** Serves `/v1/kv/...` from this server's state. */
export function kvEndpoints(
	server: Server,
	parts: { readonly clock: Clock; readonly lockDelays: LockDelays; readonly leadership?: Leadership },
): KvEndpoints {
	const { store } = server;

	return {
		async write(write, options) {
			if (write.operation === "lock") {
				requireLeads(parts.leadership);
				if (parts.lockDelays.isDelayed(write.key)) return false;
			}
			return await server.write(options, { kind: "kv", write, origin: originOf(options, parts.clock) });
		},
		get: (key, options) => server.read(options, (watchSet) => store.kvGet(key, watchSet)),
		list: (prefix, options) =>
			server.read(options, (watchSet) => inSlices(store.kvList(prefix, watchSet), server.clock)),
		keys: (prefix, separator, options) =>
			server.read(options, (watchSet) => inSlices(store.kvKeys(prefix, separator, watchSet), server.clock)),
		async page(question, options) {
			const result = await server.read(options, (watchSet) =>
				inSlices(store.kvList(question.prefix, watchSet), server.clock),
			);
			const records = (await options.readable?.(result.value)) ?? result.value;
			return { ...result, value: await inSlices(pageOf(records, question), server.clock) };
		},
		change: (change, options) => changeKeys(server, change, { ...parts, options }),
		history: (key, options) => server.read(options, (watchSet) => store.kvHistory(key, watchSet)),
		async keepHistory(rules, options) {
			if (!sameRules(rules, store.kvHistoryRules())) await server.write(options, { kind: "kv-history-rules", rules });
		},
	};
}

function sameRules(a: readonly KvHistoryRule[], b: readonly KvHistoryRule[]): boolean {
	const sorted = (rules: readonly KvHistoryRule[]) =>
		JSON.stringify(rules.map(({ prefix, revisionsMax }) => [prefix, revisionsMax]).sort());
	return sorted(a) === sorted(b);
}
