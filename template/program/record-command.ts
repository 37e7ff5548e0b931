import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import { redactMembers } from "../../lib/secrets/redactor.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { BalancerPlugin } from "./balancer-plugin.ts";
import { prepareSession } from "./session.ts";

/**
 * Implements `disco-template record [options]`: renders once without writing files, and prints the data that the
 * templates used, in the format that `disco-template test` reads. Resolves with the same exit status as `-once`.
 *
 * The output contains the values of keys, so it is as sensitive as they are. The values of secrets are redacted unless
 * `-show-secrets` is set.
 */
export async function record(
	config: RuntimeConfig,
	secrets: ProcessSecrets,
	plugin: BalancerPlugin,
	print: (text: string) => void,
): Promise<number> {
	const received = new Map<string, unknown>();
	const session = await prepareSession(config, secrets.log, {
		secrets,
		plugin,
		strict: true,
		print: () => {},
		onData({ id, secret }, value, keySecrets) {
			const masked = secret === undefined ? (keySecrets?.masked ?? value) : redactMembers(value, secret);
			if (config.showSecrets) received.set(id, value);
			else received.set(secrets.redactor.redact(id), masked);
		},
	});

	const code = await session.run();
	if (code !== 0) return code;

	const used = new Set(session.status().Templates.flatMap(({ Dependencies }) => Dependencies));
	const ids = [...received.keys()].filter((id) => used.has(secrets.redactor.redact(id))).sort();

	// JSON has no bigint. The records use bigints for numbers above 2^53, but test data does not need that precision.
	const bigintToNumber = (_key: string, value: unknown) => (typeof value === "bigint" ? Number(value) : value);
	print(`${JSON.stringify(Object.fromEntries(ids.map((id) => [id, received.get(id)])), bigintToNumber, "\t")}\n`);
	return 0;
}
