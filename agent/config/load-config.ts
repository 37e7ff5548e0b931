import { resolve } from "node:path";
import type { InterfaceAddress } from "../../lib/address-templates/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { parseFlags } from "../../lib/options/flags.ts";
import { readEdgeStart } from "../../protocol/edge-start.ts";
import { parseReceivers } from "../../status/notifications/receivers.ts";
import type { Identity } from "../enrollment/identity/index.ts";
import { aclConfig } from "./acl.ts";
import { hostAddresses, parseSingleAddress } from "./addresses.ts";
import { advertisedAddresses } from "./advertise.ts";
import { auditConfig } from "./audit.ts";
import { archiveCommand, backupConfig } from "./backup.ts";
import { checkDeprecatedScripts, checkSettings } from "./checks.ts";
import { clusterConfig } from "./cluster.ts";
import { checkContradictions, checkPortConflicts } from "./contradictions.ts";
import { dnsConfig } from "./dns.ts";
import { checkEngineLimits, engineConfig } from "./engine.ts";
import { withAddressesExpanded } from "./expand-keys.ts";
import { agentFlags, flagsFragment } from "./flags.ts";
import { checkGossipKey, gossipConfig } from "./gossip.ts";
import { httpSettings } from "./http.ts";
import { aclWithIdentity, apiWithIdentity, configuredIdentity, tlsWithIdentity, withIdentity } from "./identity.ts";
import { configSources, type ImageHost, imageFragment } from "./image.ts";
import { joinConfig } from "./join.ts";
import type { Fragment } from "./keys.ts";
import { historyRules } from "./kv-history.ts";
import { clientAddresses, listenConfig } from "./listen.ts";
import { logConfig } from "./log.ts";
import { isConfiguredAlone } from "./lone-server.ts";
import { mergeFragments } from "./merge.ts";
import { datacenterName, nodeId, nodeLocality, nodeName } from "./node.ts";
import { migrateOlderKeys } from "./older-keys.ts";
import { roleConfig } from "./role.ts";
import type { RuntimeConfig } from "./runtime-config.ts";
import { securityWarnings } from "./security-warnings.ts";
import { withShortFormsExpanded } from "./short-forms.ts";
import { createConfigReader } from "./sources.ts";
import { telemetryConfig } from "./telemetry.ts";
import { tlsConfig } from "./tls.ts";
import { uiMetricsConfig } from "./ui-metrics.ts";
import { socketPermissions } from "./unix-sockets.ts";
import { checkUnusableValues } from "./unusable-values.ts";
import { unusedKeyWarnings } from "./unused-keys.ts";

/** Facts about the machine. They are passed in so that tests do not depend on the machine that they run on. */
export interface HostFacts extends Pick<ImageHost, "dirFacts"> {
	readonly hostName: string;
	readonly env: Readonly<Record<string, string | undefined>>;
	/** IPv4 addresses of the machine's interfaces, private ones first. */
	readonly addresses?: readonly string[];
	/** All addresses of the machine, for expanding address templates. */
	readonly interfaceAddresses?: readonly InterfaceAddress[];
}

/**
 * Combines flags, files and defaults into one frozen configuration. Later sources override earlier ones, in this order:
 * the defaults, the `-dev` defaults, `-config-file` and `-config-dir` in command-line order, the conventions of
 * Consul's image, the other flags, and `-hcl`.
 *
 * Fails with `FLAG_*` (lib/flags), `CONFIG_SYNTAX`, `CONFIG_KEY_UNKNOWN`, `CONFIG_VALUE_INVALID`, `CONFIG_UNREADABLE`
 * or `CONFIG_INVALID`. Each message says where the mistake is, what is wrong, and how to fix it. Returns undefined if
 * the arguments ask for help.
 */
export function loadAgentConfig(args: readonly string[], host: HostFacts): RuntimeConfig | undefined {
	const parsed = parseFlags(args, agentFlags);
	if (parsed.help) return undefined;
	if (parsed.rest.length > 0) {
		const [argument = ""] = parsed.rest;
		const advice = Object.hasOwn(agentFlags, argument) ? ` (did you mean -${argument}?)` : "";
		throw new DiscoError("CONFIG_INVALID", `unexpected argument "${argument}": agent accepts only options${advice}`);
	}

	const format = parsed.values["config-format"];
	if (format !== undefined && format !== "hcl" && format !== "json") {
		throw new DiscoError("CONFIG_INVALID", `option -config-format: "${format}" is unknown; use hcl or json`);
	}

	const warnings: string[] = [];
	const warn = (text: string) => warnings.push(text);
	const compat = parsed.values.compat ?? host.env["DISCO_COMPAT"] === "1";

	const { paths, local } = configSources(pathsFromFlags(parsed.inOrder), host.env);
	const reader = createConfigReader({ format, compat, warn, local });
	const files = paths.flatMap((path) => reader.readPath(path));
	const flags = [
		flagsFragment(parsed.values),
		...(parsed.values.hcl ?? []).map((text) => reader.readText(text, "-hcl")),
	];
	reader.finish();

	const dev = parsed.values.dev ?? false;
	const layers = [...files, imageFragment({ files, flags, dev }, host, warn), ...flags];
	const normalized = layers.map((layer) => migrateOlderKeys(layer, warn));
	const merged = normalized.reduce(mergeFragments, dev ? { ...devDefaults, ui_config: { enabled: true } } : {});
	const identity = configuredIdentity(merged, dev);

	return buildConfig(withIdentity(merged, identity, warn), {
		dev,
		compat,
		host,
		warnings,
		identity,
		configuredAcl: merged.acl,
	});
}

/** Returns the files and directories that `loadAgentConfig` reads. */
export function configPaths(args: readonly string[], env: HostFacts["env"]): readonly string[] {
	return configSources(pathsFromFlags(parseFlags(args, agentFlags).inOrder), env).paths;
}

function pathsFromFlags(options: readonly { readonly name: string; readonly text: string }[]): readonly string[] {
	return options.filter(({ name }) => name === "config-file" || name === "config-dir").map(({ text }) => text);
}

/**
 * Validates configuration fragments as an agent would at startup. Files are often validated on a different machine from
 * the one that uses them, so it is not an error if an address template matches no address of this machine. Fails with
 * the same errors as `loadAgentConfig`.
 */
export function validateFragments(fragments: readonly Fragment[], host: HostFacts): RuntimeConfig {
	const warnings: string[] = [];
	const normalized = fragments.map((fragment) => migrateOlderKeys(fragment, (text) => warnings.push(text)));
	const compat = host.env["DISCO_COMPAT"] === "1";
	const addresses = host.addresses ?? hostAddresses();

	return buildConfig(normalized.reduce(mergeFragments, {}), {
		dev: false,
		compat,
		host: { ...host, addresses: addresses.length === 0 ? ["127.0.0.1"] : addresses },
		warnings,
		needsAddresses: false,
	});
}

/**
 * The `-dev` defaults, which every other source overrides. `loadAgentConfig` adds one more, which enables the web UI.
 */
const devDefaults: Fragment = {
	bind_addr: "127.0.0.1",
	log_level: "debug",
	performance: { raft_multiplier: 1 },
	server: true,
};

interface BuildOptions {
	readonly dev: boolean;
	readonly compat: boolean;
	readonly host: HostFacts;
	readonly warnings: string[];
	/** The node's certificate, keys and tokens from the data directory, if `disco cluster init` created its cluster. */
	readonly identity?: Identity | undefined;
	/** The `acl` block from the user's configuration, before the identity's settings are merged in. */
	readonly configuredAcl?: Fragment["acl"];
	/** Whether every address template must match an address of this machine (default: true). */
	readonly needsAddresses?: boolean;
}

/**
 * Validates the merged settings and turns them into the runtime configuration, with defaults for everything that is not
 * set.
 */
function buildConfig(merged: Fragment, options: BuildOptions): RuntimeConfig {
	const { dev, compat, host, warnings, identity, configuredAcl, needsAddresses = true } = options;
	const warn = (text: string) => void warnings.push(text);
	const fragment = withShortFormsExpanded(
		withAddressesExpanded(merged, host.interfaceAddresses, needsAddresses ? undefined : warn),
	);

	// The order of these steps decides which error users see if a configuration has several.
	const cluster = clusterConfig(fragment);
	const role = roleConfig(fragment, { dev, readReplica: cluster.readReplica });
	const bindAddress = parseSingleAddress("bind_addr", fragment.bind_addr || "0.0.0.0");
	const advertised = advertisedAddresses(fragment, bindAddress, host.addresses);
	checkGossipKey(fragment.encrypt ?? "");
	const datacenter = datacenterName(fragment.datacenter);
	// On the first server of a new cluster (`founding`), disco sets `bootstrap` itself, which must not cause a warning.
	const isBootstrapSet =
		identity?.founding === undefined && (fragment.bootstrap === true || (fragment.bootstrap_expect ?? 0) > 0);
	const engine = engineConfig(fragment, { dev, datacenter, isBootstrapSet, warn });
	const defaultAddresses = clientAddresses(fragment, warn);

	checkContradictions(fragment);
	checkUnusableValues(fragment, warn);
	const listening = listenConfig(fragment, defaultAddresses);
	checkDeprecatedScripts(fragment, compat, warn);

	// `docker restart` sends SIGTERM, and leaving would remove disco-edge's running containers from the catalog.
	const staysForRestart = !compat && readEdgeStart(host.env) !== undefined;
	for (const warning of unusedKeyWarnings(fragment)) warn(warning);

	const backup = backupConfig(fragment, role.server);
	const config: Omit<RuntimeConfig, "isConfiguredAlone"> = {
		dev,
		compat,
		...role,
		engine,
		dataDir: resolveOptionalPath(fragment.data_dir),
		nodeName: nodeName(fragment.node_name, host.hostName, warn),
		nodeId: nodeId(fragment.node_id),
		nodeMeta: fragment.node_meta ?? {},
		datacenter,
		primaryDatacenter: (fragment.primary_datacenter || datacenter).toLowerCase(),
		bindAddress,
		...advertised,
		locality: nodeLocality(fragment.locality),
		clientAddresses: defaultAddresses,
		...listening,
		...apiWithIdentity(listening, identity, fragment),
		socketPermissions: socketPermissions(fragment),
		httpSettings: httpSettings(fragment, warn),
		tls: tlsWithIdentity(tlsConfig(fragment, warn), identity),
		autoEncrypt: identity === undefined ? autoEncryptConfig(fragment, warn) : undefined,
		issuesCertificates: fragment.auto_encrypt?.allow_tls ?? identity?.kind === "server",
		identity,
		encrypted: (fragment.encrypt ?? "") !== "",
		gossip: gossipConfig(fragment, bindAddress),
		cluster,
		dns: dnsConfig(fragment, datacenter),
		coordinates: !(fragment.disable_coordinates ?? false),
		...checkSettings(fragment),
		log: logConfig(fragment),
		audit: auditConfig(fragment),
		backup,
		archiveCommand: archiveCommand(host.env, { isServer: role.server, isSecure: identity !== undefined, backup }),
		notify: parseReceivers(host.env["DISCO_NOTIFY"]),
		protect: fragment.protect ?? 0,
		autoReload: fragment.auto_reload_config ?? false,
		pidFile: fragment.pid_file ?? "",
		...uiSettings(fragment),
		kvHistory: historyRules(fragment.kv_history),
		telemetry: telemetryConfig(fragment, warn),
		leaveOnTerminate: fragment.leave_on_terminate ?? (!role.server && !staysForRestart),
		skipLeaveOnInterrupt: fragment.skip_leave_on_interrupt ?? role.server,
		...joinConfig(fragment),
		services: [...(fragment.service ?? []), ...(fragment.services ?? [])],
		checks: [...(fragment.check ?? []), ...(fragment.checks ?? [])],
		watches: fragment.watches ?? [],
		remoteExec: !(fragment.disable_remote_exec ?? true),
		acl: aclWithIdentity(aclConfig(fragment, warn), identity, configuredAcl),
		warnings: [...warnings],
	};

	checkPortConflicts(config);
	if (engine !== undefined) checkEngineLimits(config.httpSettings);
	return deepFreeze({
		...config,
		isConfiguredAlone: isConfiguredAlone(fragment, config, { isInImage: Boolean(host.env["DISCO_IMAGE_COMMAND"]) }),
		warnings: [...config.warnings, ...securityWarnings(config)],
	});
}

function uiSettings(
	fragment: Fragment,
): Pick<RuntimeConfig, "ui" | "uiDir" | "uiDashboards" | "uiReadOnly" | "uiPath" | "uiMetrics"> {
	const ui = fragment.ui_config;
	const hasCustomDir = (ui?.dir ?? "") !== "";

	return {
		ui: (ui?.enabled ?? false) || hasCustomDir,
		uiDir: resolveOptionalPath(ui?.dir),
		uiDashboards: ui?.dashboard_url_templates ?? {},
		uiReadOnly: ui?.read_only ?? false,
		uiPath: withSlashes(ui?.content_path || "/ui/"),
		uiMetrics: uiMetricsConfig(fragment),
	};
}

/** Returns the absolute path, or an empty string if no path is set. */
function resolveOptionalPath(path: string | undefined): string {
	return path ? resolve(path) : "";
}

/**
 * Returns the `auto_encrypt` settings of a client agent. Without a CA the feature stays off, because an agent that
 * cannot verify the servers could send its token to anyone.
 */
function autoEncryptConfig(fragment: Fragment, warn: (text: string) => void): RuntimeConfig["autoEncrypt"] {
	const { auto_encrypt: auto, tls } = fragment;
	if (auto?.tls !== true) return undefined;

	const { ca_file: file = "", ca_path: dir = "" } = { ...tls?.defaults, ...tls?.internal_rpc };
	if (file !== "" || dir !== "") return { dnsNames: auto.dns_san ?? [], ipAddresses: auto.ip_san ?? [] };

	warn(
		"auto_encrypt.tls has no effect, because the agent cannot verify the servers without a CA; set tls.internal_rpc.ca_file",
	);
	return undefined;
}

export function deepFreeze<Value>(value: Value): Value {
	if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
		Object.freeze(value);
		for (const member of Object.values(value)) deepFreeze(member);
	}
	return value;
}

/** Returns the path with exactly one leading and one trailing slash, as in Consul. */
function withSlashes(path: string): string {
	const elements = path.split("/").filter((element) => element !== "");
	return elements.length === 0 ? "/" : `/${elements.join("/")}/`;
}
