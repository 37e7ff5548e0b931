import { errorCode } from "../../../lib/errors.ts";
import { isReadOnlyTxn } from "../../datacenter/index.ts";
import {
	type AnyMethod,
	type Endpoints,
	type MethodKind,
	type ReadOptions,
	wrapMethods,
} from "../../endpoints/index.ts";
import type { TxnOperation } from "../../state/index.ts";
import { isTooOld } from "./caller.ts";
import { type Hold, mayTryAgain } from "./hold.ts";

export interface RouteParts<Own extends Endpoints> {
	/** This server's endpoints. Methods that only the leader may answer fail there with `NO_LEADER`. */
	readonly own: Own;
	readonly leader: Endpoints;
	/** Returns whether this server leads and its state is complete. */
	readonly leads: () => boolean;
	readonly hold: Hold;
}

/**
 * Returns the endpoints of a server in a cluster. The leader and stale reads use this server's own methods, everything else asks the
 * leader. Because the leader may change at any moment, a call that finds none is repeated for a while.
 */
export function routeToLeader<Own extends Endpoints>(parts: RouteParts<Own>): Own {
	return wrapMethods(parts.own, (method, kind, find) => {
		const remote = find(parts.leader);
		return remote === undefined ? method : routeMethod(method, remote, kind, parts);
	});
}

const leaderKnowsMore: ReadonlySet<string> = new Set(["NO_LEADER", "ACL_NOT_FOUND"]);

function routeMethod(
	own: AnyMethod,
	leader: AnyMethod,
	kind: MethodKind,
	{ leads, hold }: Pick<RouteParts<Endpoints>, "leads" | "hold">,
): AnyMethod {
	async function attempt(parameters: unknown[], options: Partial<ReadOptions>): Promise<unknown> {
		if (leads()) return own(...parameters);
		if (options.consistency !== "stale") return leader(...parameters);
		try {
			const answer = await own(...parameters);
			if (!isTooOld(answer, options.maxStaleMs)) return answer;
		} catch (error) {
			// Some methods need the leader even if the caller accepts stale data, and this server may not know a new token yet.
			if (!leaderKnowsMore.has(errorCode(error) ?? "")) throw error;
		}
		return leader(...parameters.slice(0, -1), { ...options, consistency: "default" });
	}

	const reads = (parameters: unknown[]) =>
		kind === "read" || (kind === "transaction" && isReadOnlyTxn(parameters[0] as readonly TxnOperation[]));

	return (...parameters) => {
		const options = parameters.at(-1) as Partial<ReadOptions>;
		if (kind === "write once") return attempt(parameters, options);
		const held = () =>
			hold.run(() => attempt(parameters, options), {
				isRead: reads(parameters),
				waitMs: (options.minIndex ?? 0) > 0 ? (options.maxWaitMs ?? 0) : 0,
				signal: options.signal,
			});
		if (!leads()) return held();
		// Most calls end here. Going through `hold` costs as much processor time as a small read.
		return (own(...parameters) as Promise<unknown>).catch((error: unknown) => {
			if (!mayTryAgain(error, reads(parameters))) throw error;
			return held();
		});
	};
}
