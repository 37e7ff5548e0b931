import {
	type AnnouncedTool,
	type ClientOptions,
	clientOptionsFromEnvironment,
	createClient,
	withToolAccess,
} from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { nearest } from "../../lib/text/nearest.ts";
import type { Backend } from "./backend.ts";
import { createConsulBackend } from "./consul.ts";
import { createConsulKvBackend } from "./consulkv.ts";
import { createEtcdBackend, createSkyDnsBackend } from "./etcd.ts";
import { createAutoEtcdKeys } from "./etcd-auto-keys.ts";
import { createEtcdV2Keys } from "./etcd-keys.ts";
import { createEtcdV3Keys } from "./etcd-v3-keys.ts";
import { createZooKeeperBackend } from "./zookeeper.ts";
import { createZooKeeperNodes } from "./zookeeper-nodes.ts";

type Environment = Readonly<Record<string, string | undefined>>;

export interface BackendOptions {
	/** How long entries in etcd live unless they are written again. With 0, they never expire. */
	readonly ttlSeconds: number;
	/** Whether to behave exactly like the original registrator (`-compat`). */
	readonly compat: boolean;
	/** The file that contains the agent's token. If it is undefined or empty, the token comes from the environment. */
	readonly tokenFile?: string;
	/**
	 * The description with which a long-running registrator announces itself to the agent. Absent for one-off runs, and
	 * ignored by registries other than an agent.
	 */
	readonly tool?: AnnouncedTool;
}

/** How long to wait for a response before the registry counts as unreachable. */
const responseMsMax = 10_000;

const schemes = "consul consul-unix consul-tls consulkv consulkv-unix etcd etcd2 etcd3 skydns2 zookeeper".split(" ");

/**
 * Creates the backend for a registry URI, without connecting yet. The supported URIs are:
 *
 * - `consul://[host:port]` (the host defaults to `CONSUL_HTTP_ADDR`, or else the default address)
 * - `consul-unix:///socket`
 * - `consul-tls://host:port` (uses `CONSUL_CACERT`, `CONSUL_CLIENT_CERT` and `CONSUL_CLIENT_KEY`)
 * - `consulkv://[host:port]/prefix` and `consulkv-unix:///socket:/prefix`
 * - `etcd://[host:port]/path` (`etcd2://` and `etcd3://` force that version of etcd's API)
 * - `skydns2://[host:port]/domain`
 * - `zookeeper://[host:port,...]/path`
 *
 * Throws `BACKEND_UNKNOWN`, `BACKEND_URI_INVALID`, or an error about invalid client options.
 */
export function openBackend(uri: string, environment: Environment, options: BackendOptions): Backend {
	const { ttlSeconds, compat } = options;
	const match = /^([a-z0-9+.-]+):\/\/([^/]*)(.*)$/is.exec(uri);
	if (match === null) {
		throw new DiscoError(
			"BACKEND_URI_INVALID",
			`"${uri}" is not a registry URI; expected a URI such as consul://127.0.0.1:8500`,
		);
	}
	const [, scheme = "", host = "", path = ""] = match;

	const fromEnvironment = {
		...clientOptions(environment, options.tokenFile),
		...(options.tool === undefined ? {} : { tool: options.tool }),
		timeoutMs: responseMsMax,
	};

	// A host in the URI overrides the address from the environment.
	const withHostOptions = (hostOptions: ClientOptions) =>
		host === "" ? fromEnvironment : { ...fromEnvironment, ...hostOptions };
	const connect = (settings: ClientOptions) => createClient(compat ? settings : withToolAccess(settings, environment));

	const openConsul = (settings: ClientOptions) =>
		createConsulBackend(connect(settings), { isLongRunning: options.tool !== undefined });
	const openConsulKv = (settings: ClientOptions, prefix: string) => {
		requirePrefix(prefix);
		return createConsulKvBackend(connect(settings), prefix);
	};

	switch (scheme.toLowerCase()) {
		case "consul":
			return openConsul(withHostOptions({ address: host }));
		case "consul-tls":
			return openConsul({ ...withHostOptions({ address: `https://${host}` }), tlsEnabled: true });
		case "consul-unix":
			return openConsul({ ...fromEnvironment, address: `unix://${path}` });
		case "consulkv":
			return openConsulKv(withHostOptions({ address: host }), path);
		case "consulkv-unix": {
			const [socket = "", prefix = ""] = path.split(":", 2);
			return openConsulKv({ ...fromEnvironment, address: `unix://${socket}` }, prefix);
		}
		case "etcd":
			return createEtcdBackend(createAutoEtcdKeys(host), path, ttlSeconds);
		case "etcd2":
			return createEtcdBackend(createEtcdV2Keys(host), path, ttlSeconds);
		case "etcd3":
			return createEtcdBackend(createEtcdV3Keys(host), path, ttlSeconds);
		case "skydns2":
			return createSkyDnsBackend(createAutoEtcdKeys(host), path, ttlSeconds);
		case "zookeeper": {
			const createsParents = !compat;
			return createZooKeeperBackend(createZooKeeperNodes(host), path, createsParents);
		}
		default: {
			const suggestion = nearest(scheme, schemes);
			const advice = suggestion === undefined ? `use one of ${schemes.join(", ")}` : `did you mean ${suggestion}://?`;
			throw new DiscoError("BACKEND_UNKNOWN", `unknown registry "${scheme}://" in "${uri}"; ${advice}`);
		}
	}
}

/** Returns the client options from the environment. A `tokenFile` replaces the token that the environment specifies. */
function clientOptions(environment: Environment, tokenFile = ""): ClientOptions {
	const { token, ...others } = clientOptionsFromEnvironment(environment, { followsTokenFile: true });
	if (tokenFile !== "") return { ...others, tokenFile };
	return token === undefined ? others : { ...others, token };
}

function requirePrefix(path: string): void {
	if (path.replace(/\/+$/, "") === "") {
		throw new DiscoError(
			"BACKEND_URI_INVALID",
			"consulkv:// requires a prefix, as in consulkv://127.0.0.1:8500/services",
		);
	}
}
