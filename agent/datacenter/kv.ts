import { andThen, inSlices } from "../../lib/async/in-slices.ts";
import { flatMapInSteps } from "../../lib/async/steps.ts";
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
import { type KvSecrets, maskSecret } from "./kv-secrets.ts";
import type { LockDelays } from "./lock-delays.ts";

/** Serves `/v1/kv/...` from this server's state. */
export function kvEndpoints(
	server: Server,
	deps: {
		readonly clock: Clock;
		readonly lockDelays: LockDelays;
		readonly secrets: KvSecrets;
		readonly leadership?: Leadership;
	},
): KvEndpoints {
	const { store } = server;
	const { secrets } = deps;

	return {
		async write(write, options) {
			if (write.operation === "lock") {
				// Lock-delays are checked before the write enters the log, and only the leader may decide that one is over.
				requireLeadership(deps.leadership);
				if (deps.lockDelays.isDelayed(write.key)) return false;
			}
			return await server.write(options, { kind: "kv", write, origin: createWriteOrigin(options, deps.clock) });
		},
		get: (key, options) =>
			server.read(options, (watchSet) => {
				const result = store.kvGet(key, watchSet);
				if (!result.value?.secret) return result;
				return {
					index: result.index,
					value: options.masksSecrets ? maskSecret(result.value) : secrets.open(result.value),
				};
			}),
		list: (prefix, options) =>
			server.read(options, (watchSet) => {
				// A long list takes several steps, but has the records as they are now.
				const listed = inSlices(store.kvList(prefix, watchSet), server.clock);
				if (!store.kvHasSecrets(prefix)) return listed;

				return andThen(listed, (result) => {
					const records = options.masksSecrets
						? inSlices(
								flatMapInSteps(result.value, (record) => [maskSecret(record)]),
								server.clock,
							)
						: secrets.openList(result.value, options);
					return andThen(records, (value) => ({ index: result.index, value }));
				});
			}),
		unreadable: (options) =>
			server.read({ ...options, minIndex: 0 }, () => {
				const { index, value: stored } = store.kvSecrets("");
				return andThen(secrets.findUnreadable(stored), (value) => ({ index, value }));
			}),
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
		history: (key, options) =>
			server.read(options, (watchSet) => {
				const { index, value } = store.kvHistory(key, watchSet);
				return { index, value: value.map(maskSecret) };
			}),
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
