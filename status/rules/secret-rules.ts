import { listWithMore } from "../../lib/text/lists.ts";
import type { Facts } from "../facts.ts";
import { type Finding, warning } from "../finding.ts";

const namedKeysMax = 100;

/** Reports the secret keys that were restored without the key that decrypts them. */
export function findUnreadableSecrets({ unreadableSecrets }: Pick<Facts, "unreadableSecrets">): readonly Finding[] {
	if (unreadableSecrets.length === 0) return [];
	return [
		warning(
			"secret-unreadable",
			`these secrets were restored without the identity.json of their cluster, and cannot be read: ${listWithMore(unreadableSecrets, namedKeysMax)}`,
			"restore the backup again with -restore-identity, write each key again with disco kv put -secret KEY, or delete it",
		),
	];
}
