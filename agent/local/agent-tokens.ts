/** The names of the agent's own tokens. Each token is used for a different kind of request. */
export const agentTokenNames = [
	"default",
	"agent",
	"dns",
	"agent_recovery",
	"replication",
	"config_file_service_registration",
] as const;

export type AgentTokenName = (typeof agentTokenNames)[number];

/**
 * The agent's own tokens. They can change at any time, so read them on every use. An empty string stands for the
 * anonymous token.
 */
export interface AgentTokens {
	/** Returns the default token, which is used for requests, services and checks that have no token of their own. */
	forRequests(): string;
	/**
	 * Returns the token for the agent's own work: its entry in the catalog, coordinates, deregistrations and
	 * `disco exec`.
	 */
	forAgent(): string;
	forDns(): string;
	/** Returns the token for services and checks from configuration files. */
	forFileRegistrations(): string;
	/** Returns the token for replicating policies, roles and tokens from the primary datacenter. */
	forReplication(): string;
	/** Returns whether a secret is the recovery token, which this agent accepts without contacting a server. */
	isRecovery(secret: string): boolean;
	/** Replaces a token. With `enable_token_persistence`, resolves once the token is on disk. */
	replace(name: AgentTokenName, secret: string): Promise<void>;
}

/** The tokens of an agent that has none configured, so that every request is anonymous. */
export const noAgentTokens: AgentTokens = {
	forRequests: () => "",
	forAgent: () => "",
	forDns: () => "",
	forFileRegistrations: () => "",
	forReplication: () => "",
	isRecovery: () => false,
	replace: async () => undefined,
};
