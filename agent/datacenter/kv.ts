import { inSlices } from "../../lib/async/in-slices.ts";
import type { Clock } from "../../lib/env/index.ts";
import {
	createWriteOrigin,
	type KvEndpoints,
	type Leadership,
	requireLeadership,
	type Server,
} from "../endpoints/index.ts";
import type { KvHistoryRule } from "../state/index.ts";
import { changeKeys } from "./kv-change.ts";
import { buildKvPage } from "./kv-page.ts";
import type { LockDelays } from "./lock-delays.ts";

/** Serves `/v1/kv/...` from this server's state. */
export function kvEndpoints(
	server: Server,
	deps: { readonly clock: Clock; readonly lockDelays: LockDelays; readonly leadership?: Leadership },
): KvEndpoints {
	const { store } = server;

	return {
		async write(write, options) {
			if (write.operation === "lock") {
				// Lock-delays are checked before the write enters the log, and only the leader may decide that one is over.
				requireLeadership(deps.leadership);
				if (deps.lockDelays.isDelayed(write.key)) return false;
			}
			return await server.write(options, { kind: "kv", write, origin: createWriteOrigin(options, deps.clock) });
		},
		get: (key, options) => server.read(options, (watchSet) => store.kvGet(key, watchSet)),
		list: (prefix, options) =>
			server.read(options, (watchSet) => inSlices(store.kvList(prefix, watchSet), server.clock)),
		keys: (prefix, separator, options) =>
			server.read(options, (watchSet) => inSlices(store.kvKeys(prefix, separator, watchSet), server.clock)),
		async page(query, options) {
			const result = await server.read(options, (watchSet) =>
				inSlices(store.kvList(query.prefix, watchSet), server.clock),
			);
			const records = (await options.readable?.(result.value)) ?? result.value;
			return { ...result, value: await inSlices(buildKvPage(records, query), server.clock) };
		},
		change: (change, options) => changeKeys(server, change, { ...deps, options }),
		history: (key, options) => server.read(options, (watchSet) => store.kvHistory(key, watchSet)),
		historyKeys: (prefix, options) => server.read(options, (watchSet) => store.kvHistoryKeys(prefix, watchSet)),
		async keepHistory(rules, options) {
			if (!sameRules(rules, store.kvHistoryRules())) await server.write(options, { kind: "kv-history-rules", rules });
		},
	};
}

function sameRules(a: readonly KvHistoryRule[], b: readonly KvHistoryRule[]): boolean {
	const serialize = (rules: readonly KvHistoryRule[]) =>
		JSON.stringify(rules.map(({ prefix, revisionsMax }) => [prefix, revisionsMax]).sort());
	return serialize(a) === serialize(b);
}
