import { timingSafeEqual } from "node:crypto";
import { InOrder } from "../../../lib/async/in-order.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { AclConfig, ConfiguredTokens } from "../../config/index.ts";
import { type AgentTokenName, type AgentTokens, agentTokenNames } from "../../local/index.ts";
import type { PersistedTokens, TokensFile } from "./tokens-file.ts";

/** `AgentTokens` that can be reloaded. */
export interface ReloadableTokens extends AgentTokens {
	/**
	 * Switches to the tokens of a new configuration. Tokens that were set through the API are kept only if they are
	 * persisted on disk; all others come from the configuration.
	 */
	reload(config: AclConfig): void;
}

/**
 * Reads the agent's tokens. Those in the file take precedence over those in the configuration. `file` is undefined if
 * tokens are not persisted. Fails with `TOKENS_FILE_INVALID`.
 */
export async function openAgentTokens(
	config: AclConfig,
	file: TokensFile | undefined,
	logger: Logger,
): Promise<ReloadableTokens> {
	let persisted: PersistedTokens = (await file?.read()) ?? {};
	let tokens = mergeTokens(config, persisted, logger);
	const writes = new InOrder();

	/** Writes the current tokens after all earlier writes have finished, so that the last write wins. */
	function save(): Promise<void> {
		return writes.run(async () => file?.write(persisted));
	}

	return {
		forRequests: () => tokens.default,
		forAgent: () => tokens.agent || tokens.default,
		forDns: () => tokens.dns || tokens.default,
		forFileRegistrations: () => tokens.config_file_service_registration || tokens.default,
		forReplication: () => tokens.replication,
		isRecovery: (secret) => tokens.agent_recovery !== "" && isEqual(secret, tokens.agent_recovery),
		async replace(name, secret) {
			tokens = { ...tokens, [name]: secret };
			if (file === undefined) return;
			persisted = { ...persisted, [name]: secret };
			await save();
		},
		reload(next) {
			tokens = mergeTokens(next, persisted, logger);
		},
	};
}

type Tokens = Readonly<Record<AgentTokenName, string>>;

/** Returns each token from the file, or from the configuration if the file does not have it. */
function mergeTokens({ tokens }: AclConfig, persisted: PersistedTokens, logger: Logger): Tokens {
	return Object.fromEntries(
		agentTokenNames.map((name) => {
			const configured = tokens[configKeys[name]];
			const { [name]: stored = "" } = persisted;

			if (stored !== "" && configured !== "" && stored !== configured) {
				logger.warn(
					`acl.tokens.${name} is ignored, because another token was set later and is stored in the data directory; to change the stored token, run \`disco acl set-agent-token ${name}\``,
				);
			}

			return [name, stored || configured];
		}),
	) as Tokens;
}

const configKeys: Readonly<Record<AgentTokenName, keyof ConfiguredTokens>> = {
	default: "default",
	agent: "agent",
	dns: "dns",
	agent_recovery: "agentRecovery",
	replication: "replication",
	config_file_service_registration: "configFileServiceRegistration",
};

/** Compares two secrets in constant time, so that timing does not reveal how many characters match. */
function isEqual(candidate: string, secret: string): boolean {
	if (candidate.length !== secret.length) return false;
	const [a, b] = [Buffer.from(candidate), Buffer.from(secret)];
	return a.length === b.length && timingSafeEqual(a, b);
}
