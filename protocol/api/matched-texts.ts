/**
 * The texts that one part of disco writes and another one recognizes, because no code travels with them. Both ends
 * import them from here. Do not reword them: other releases send and match the same texts.
 */

/** Part of the agent's response to a request that the servers do not support. */
export const olderServersText = "the servers run Consul or an older disco";

/** Part of the agent's 404 response to a request that only a secure cluster supports. */
export const notSecureClusterText = "this cluster was not created with disco cluster init";

/** The agent's response while the cluster has no leader. It is also Consul's. */
export const noLeaderText = "No cluster leader";

/** Part of the command line's response to a command that it does not have. */
export const unknownCommandText = "unknown command";

/** Part of a balancer's report, before the address and the reason. The web UI shows the reason first. */
export const cannotConnectText = "cannot connect to";

/** Parts of the advice after an ACL denial. The command line adds its own advice depending on them. */
export const explainTokenText = "to see what the token needs";
export const missingTokenText = "the request had no token";

/** Part of the response to a token that a server does not know while its state may be outdated. */
export const uncheckedTokenText = "the token cannot be checked";

/** Parts of the names of disco's own sessions, which the timeline hides by default. */
export const deploySessionPrefix = "disco deploy ";
export const balancerSessionSuffix = " of disco's balancers";
