import { DiscoError } from "../../lib/errors.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/** The maximum number of revisions per key. There is a limit because all revisions are kept in memory. */
const revisionsMax = 10_000;

/** The rules that apply if none are configured: keep 10 revisions of every key. */
export const defaultHistoryRules = [{ prefix: "", revisionsMax: 10 }] as const;

/** Returns the rules of `kv_history`. Fails with `CONFIG_INVALID`. */
export function historyRules(countsByPrefix: Readonly<Record<string, string>> | undefined): RuntimeConfig["kvHistory"] {
	if (countsByPrefix === undefined) return undefined;

	const rules = Object.entries(countsByPrefix).map(([prefix, count]) => {
		if (!/^\d{1,6}$/.test(count) || Number(count) > revisionsMax) {
			throw new DiscoError(
				"CONFIG_INVALID",
				`kv_history ${JSON.stringify(prefix)}: ${count} is not a valid number of revisions; use 0 to ${revisionsMax}`,
			);
		}
		return { prefix, revisionsMax: Number(count) };
	});

	// An empty block turns the history off. This needs an explicit rule with 0 revisions, because servers apply their
	// default when there are no rules.
	return rules.length === 0 ? [{ prefix: "", revisionsMax: 0 }] : rules;
}
