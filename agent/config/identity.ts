import { join } from "node:path";
import { isLoopbackIp } from "../../lib/net/loopback.ts";
import { type ClusterStage, includesStage } from "../../protocol/api/index.ts";
import { type Identity, readIdentity } from "../enrollment/identity/index.ts";
import type { AclConfig } from "./acl.ts";
import type { Fragment } from "./keys.ts";
import { mergeFragments } from "./merge.ts";
import type { RuntimeConfig } from "./runtime-config.ts";
import type { TlsConfig } from "./tls.ts";

// An identity is what `disco cluster init` or joining such a cluster stores in the data directory: the node's name,
// certificate, gossip key and tokens. This file derives the agent's settings from it.
//
// `identity.stage` is undefined in a cluster that was secure from the start. A cluster that started out unsecured goes
// through these stages, and each one includes the earlier ones:
// - offered: the CA, keys and tokens exist
// - joined: agents accept TLS and encrypted gossip
// - used: agents encrypt everything that they send
// - required: agents reject unencrypted traffic
// - counted: ACLs are on, but denials are only counted
// - enforced: ACLs deny by default

/** Reads the identity from the configured data directory. Returns undefined if there is no identity, or with `-dev`. */
export function configuredIdentity(configured: Fragment, dev: boolean): Identity | undefined {
	return dev || configured.data_dir === undefined || configured.data_dir === ""
		? undefined
		: readIdentity(configured.data_dir);
}

/**
 * Merges the identity's settings into the user's configuration, which takes precedence. Warns if the two differ in a
 * way that would cut the agent off from its cluster.
 */
export function withIdentity(
	configured: Fragment,
	identity: Identity | undefined,
	warn: (text: string) => void,
): Fragment {
	if (identity === undefined) return configured;
	const { datacenter, domain, node, nodeId, kind, gossipKey, join: addresses, founding, stage, primary } = identity;

	warnAboutOverrides(configured, identity, warn);

	const isSecureFromStart = stage === undefined;
	// `founding` is present only on the first server, until it has created the cluster.
	const shouldBootstrap = founding !== undefined && isSecureFromStart;
	const usesAcls = stage === undefined || includesStage(stage, "counted");

	const defaults: Fragment = {
		datacenter,
		domain,
		node_name: node,
		node_id: nodeId,
		server: kind === "server",
		encrypt: gossipKey,
		...(stage === undefined || configured.encrypt !== undefined ? {} : gossipForStage(stage)),
		// Enabling the web UI is safe: it is served only where the API is, and shows only what the user's token may read.
		...(isSecureFromStart ? { ui_config: { enabled: true } } : {}),
		...(isSecureFromStart ? { backup: { enabled: true } } : {}),
		retry_join: [...addresses],
		// `primary` is present only in a secondary datacenter.
		...(primary === undefined ? {} : { primary_datacenter: primary.datacenter }),
		...(primary === undefined || kind !== "server" ? {} : { retry_join_wan: [...primary.join] }),
		...(shouldBootstrap ? { bootstrap: true } : {}),
		...(usesAcls ? { acl: aclFragment(identity) } : {}),
	};

	return mergeFragments(defaults, configured);
}

/** Warns about each configured value that overrides the identity's datacenter, node name or gossip key. */
function warnAboutOverrides(
	configured: Fragment,
	{ datacenter, node, gossipKey }: Identity,
	warn: (text: string) => void,
): void {
	const file = join("cluster", "identity.json");
	if (configured.datacenter !== undefined && configured.datacenter !== datacenter)
		warn(
			`datacenter: "${configured.datacenter}" differs from "${datacenter}" in the data directory's ${file}; remove datacenter`,
		);
	if (configured.node_name !== undefined && configured.node_name !== node)
		warn(
			`node_name: "${configured.node_name}" differs from "${node}" in the data directory's ${file}, and the agent's token is valid only for that name; remove node_name`,
		);
	if (configured.encrypt !== undefined && configured.encrypt !== gossipKey)
		warn(`encrypt: the key differs from the one in the data directory's ${file}; remove encrypt`);
}

/**
 * Returns the access control settings. A cluster that started out unsecured applies them only once every connection is
 * encrypted, because agents would otherwise send their tokens in plain text.
 */
function aclFragment({ tokens, founding, primary }: Identity): NonNullable<Fragment["acl"]> {
	return {
		enabled: true,
		default_policy: "deny",
		enable_token_persistence: true,
		// Replicating all tokens lets this datacenter work without the primary datacenter.
		...(primary === undefined ? {} : { enable_token_replication: true }),
		tokens: {
			agent: tokens.agent,
			dns: tokens.dns,
			...(tokens.replication === undefined ? {} : { replication: tokens.replication }),
			...(founding === undefined || primary !== undefined ? {} : { initial_management: founding.managementToken }),
		},
	};
}

/**
 * Returns the gossip encryption settings for a stage. Every agent receives the key before any agent starts to use it.
 */
function gossipForStage(stage: ClusterStage): Fragment {
	return {
		encrypt_verify_outgoing: includesStage(stage, "used"),
		encrypt_verify_incoming: includesStage(stage, "required"),
	};
}

/**
 * Turns access control on once a cluster that started out unsecured has reached the "counted" stage. This overrides the
 * configuration files, because they were written before the cluster was secured. Until the "enforced" stage, denials
 * are only counted, unless the files (`configured`) already deny by default.
 */
export function aclWithIdentity(
	acl: AclConfig,
	identity: Identity | undefined,
	configured: Fragment["acl"],
): AclConfig {
	const { stage } = identity ?? {};
	if (stage === undefined || !includesStage(stage, "counted")) return acl;
	const deniesByDefault = configured?.enabled === true && configured.default_policy === "deny";
	return {
		...acl,
		enabled: true,
		defaultPolicy: "deny",
		countsOnly: !deniesByDefault && !includesStage(stage, "enforced"),
	};
}

const httpsPort = 8501;

/**
 * Returns the API's addresses in a cluster that `disco cluster init` created: plain HTTP only on loopback and Unix
 * sockets, and HTTPS on all other client addresses. Explicitly configured addresses and ports take precedence. A
 * cluster that started out unsecured keeps its addresses, because programs already use them.
 */
export function apiWithIdentity(
	api: Pick<RuntimeConfig, "http" | "https">,
	identity: Identity | undefined,
	{ addresses = {}, ports = {} }: Fragment,
): Pick<RuntimeConfig, "http" | "https"> {
	const { http, https } = api;
	if (identity === undefined || identity.stage !== undefined) return api;

	const isLocal = (address: string) => isLoopbackIp(address) || address.startsWith("unix:");
	const local = http.addresses.filter(isLocal);
	const remote = https.addresses.filter((address) => !isLocal(address));

	const isHttpConfigured = (addresses.http ?? "") !== "" || http.addresses.length === 0;
	const isHttpsConfigured = (addresses.https ?? "") !== "" || ports.https !== undefined;
	return {
		http: isHttpConfigured ? http : { ...http, addresses: local.length === 0 ? ["127.0.0.1"] : local },
		https: isHttpsConfigured || remote.length === 0 ? https : { addresses: remote, port: httpsPort },
	};
}

/**
 * Secures the API and the connections between agents with the identity's certificate, unless the configuration provides
 * certificates for them.
 */
export function tlsWithIdentity(configured: TlsConfig, identity: Identity | undefined): TlsConfig {
	if (identity === undefined) return configured;

	const { certFile, caFile, caFolder } = configured.https;
	const hasConfiguredFiles = certFile !== "" || caFile !== "" || caFolder !== "";
	const tls = hasConfiguredFiles
		? configured
		: { ...configured, https: { ...configured.https, texts: identityPems(identity) } };

	const { internalRpc } = tls;
	const { stage } = identity;
	if (stage !== undefined) return { ...tls, internalRpc: tlsForStage(stage, internalRpc, identity) };

	// Keep the configured certificates only if a `verify_*` setting is on. Otherwise they are meant for the API and were
	// merely inherited from `tls.defaults`, and using them here would open the server port to everyone.
	const verifies = internalRpc.verifyIncoming || internalRpc.verifyOutgoing;
	if (verifies && (internalRpc.certFile !== "" || internalRpc.caFile !== "")) return tls;

	return {
		...tls,
		internalRpc: {
			...internalRpc,
			caFile: "",
			caFolder: "",
			certFile: "",
			keyFile: "",
			texts: identityPems(identity),
			verifyIncoming: true,
			verifyOutgoing: true,
			verifyServerHostname: true,
		},
	};
}

/**
 * Returns the identity's PEM data. The certificate chain includes the CA, because a joining agent uses the CA to
 * recognize the cluster.
 */
function identityPems({ authorities, certificate, privateKey }: Identity) {
	return { ca: authorities, cert: certificate + authorities.join(""), key: privateKey };
}

/**
 * Returns the internal RPC TLS settings of a cluster that started out unsecured. The configured `verify_*` settings
 * stay on, and the configured CA stays trusted, because other agents may still use certificates that it issued.
 */
function tlsForStage(
	stage: ClusterStage,
	configured: TlsConfig["internalRpc"],
	identity: Identity,
): TlsConfig["internalRpc"] {
	const encryptsOutgoing = includesStage(stage, "used");
	return {
		...configured,
		texts: identityPems(identity),
		verifyIncoming: configured.verifyIncoming || includesStage(stage, "required"),
		verifyOutgoing: configured.verifyOutgoing || encryptsOutgoing,
		verifyServerHostname: configured.verifyServerHostname || encryptsOutgoing,
	};
}
