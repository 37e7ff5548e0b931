import type { Activity } from "../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { type OwnTokenName, ownTokenNames, rejectedTokensTag } from "../../../status/rules/token-rules.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import type { AgentTokens } from "../../local/index.ts";

const intervalMs = 10_000;
/** The interval while a token is missing. A new cluster creates its first tokens well within this time. */
const missingIntervalMs = 5_000;

interface Dependencies {
	readonly tokens: Pick<AgentTokens, "forRequests" | "forAgent" | "forDns" | "forFileRegistrations">;
	/** Returns the agent token that a secure cluster has issued to this machine. */
	readonly issuedToken: () => string | undefined;
	/** Returns undefined while ACLs are disabled. */
	readonly acl: () => Pick<AclEndpoints, "ownToken"> | undefined;
	readonly setTag: (name: string, value: string | undefined) => void;
	readonly activity: Pick<Activity, "pause">;
	readonly logger: Logger;
}

/**
 * Asks the leader whether this agent's own tokens exist, and announces the missing ones in a gossip tag, because an
 * agent without tokens cannot report anything else. A token counts as rejected if it is missing twice in a row. A
 * failed request changes nothing. Returns a function that stops the checks.
 */
export function watchOwnTokens(deps: Dependencies): () => void {
	const { acl, setTag, activity, logger } = deps;
	const stopping = new AbortController();
	const { signal } = stopping;
	/** The secrets that the leader did not know. `suspected` means that it has said so only once. */
	let missing = new Map<string, "suspected" | "rejected">();
	let announced = "";

	/** Returns undefined if the leader did not answer. */
	async function exists(token: string): Promise<boolean | undefined> {
		// Neither mode reads from a follower, which may not know a new token yet. Only `consistent` also rules out a leader
		// that has been replaced, but it costs a round of heartbeats.
		const consistency = missing.has(token) ? "consistent" : "default";
		try {
			const reply = await acl()?.ownToken({ datacenter: "", token, consistency, minIndex: 0, maxWaitMs: 0, signal });
			return reply === undefined || reply.value !== undefined;
		} catch (error) {
			if (errorCode(error) === "ACL_OFF") return true;
			// Consul's servers may report an unknown token as an error.
			if (errorCode(error) === "ACL_NOT_FOUND") return false;
			logger.debug("failed to check the agent's own tokens", { error: errorMessage(error) });
			return undefined;
		}
	}

	async function check(): Promise<void> {
		const secrets = currentSecrets(deps);
		const next: typeof missing = new Map();
		for (const secret of new Set(secrets.values())) {
			const isKnown = await exists(secret);
			if (isKnown === false) next.set(secret, missing.has(secret) ? "rejected" : "suspected");
			else if (isKnown === undefined && missing.get(secret) === "rejected") next.set(secret, "rejected");
		}
		missing = next;

		const names = [...secrets].flatMap(([name, secret]) => (missing.get(secret) === "rejected" ? name : [])).join();
		if (names === announced || signal.aborted) return;

		setTag(rejectedTokensTag, names === "" ? undefined : names);
		announced = names;
		if (names === "") logger.info("the servers accept this agent's own tokens again");
		else logger.error("the servers do not know this agent's own tokens; run disco status to see what to do");
	}

	async function run(): Promise<void> {
		for (;;) {
			const hasWork = missing.size > 0;
			await activity.pause(hasWork ? missingIntervalMs : intervalMs, signal, { hasWork });
			if (signal.aborted) return;
			await check().catch((error: unknown) => {
				logger.warn("failed to announce that the agent's own tokens are rejected", { error: errorMessage(error) });
			});
		}
	}

	void run();
	return () => stopping.abort();
}

/** Returns the secret of each token that is set. A token that falls back to the default token is not listed again. */
function currentSecrets({ tokens, issuedToken }: Dependencies): ReadonlyMap<OwnTokenName, string> {
	const withoutDefault = (secret: string) => (secret === tokens.forRequests() ? "" : secret);
	const isIssued = tokens.forAgent() === issuedToken();
	const secrets: Readonly<Record<OwnTokenName, string>> = {
		issued: isIssued ? tokens.forAgent() : "",
		agent: isIssued ? "" : withoutDefault(tokens.forAgent()),
		dns: withoutDefault(tokens.forDns()),
		default: tokens.forRequests(),
		files: withoutDefault(tokens.forFileRegistrations()),
	};
	return new Map(ownTokenNames.flatMap((name) => (secrets[name] === "" ? [] : [[name, secrets[name]]])));
}
