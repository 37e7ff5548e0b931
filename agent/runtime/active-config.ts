import { InOrder } from "../../lib/async/in-order.ts";
import { inSlices } from "../../lib/async/in-slices.ts";
import { type Steps, withoutPause } from "../../lib/async/steps.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { openKeyWarnings } from "../../lib/tls/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { HttpTls } from "../http/index.ts";
import { type Definitions, parseDefinitions } from "./definitions.ts";
import { httpTls } from "./listening.ts";

/** A valid configuration with everything that is read or parsed because of it. */
export interface LoadedConfig {
	readonly config: RuntimeConfig;
	readonly definitions: Definitions;
	/** The certificates of the HTTPS addresses. */
	readonly httpTls: HttpTls;
}

/** Checks a new configuration without changing anything. The returned function makes a part of the agent use it. */
export type PrepareReload = (next: LoadedConfig) => () => Promise<void> | void;

/** The agent's present configuration. A reload replaces it. */
export interface ActiveConfig {
	current(): LoadedConfig;
	/**
	 * Adds a part of the agent that has to be changed by a reload. Parts that call `current` each time need not be added. The parts are
	 * changed in the order in which they were added.
	 */
	onReload(prepare: PrepareReload): void;
	/** Calls `changed` whenever the HTTPS addresses have to use other certificates. */
	onHttpTls(changed: (tls: HttpTls) => void): void;
	/** Sets the function that adds the certificate from `auto_encrypt` to a configuration. Called with each new certificate. */
	certify(withCertificate: (config: RuntimeConfig) => RuntimeConfig): void;
	/** Allows reloads. Called when all parts were added; earlier reloads wait for it. */
	allowReloads(): void;
	/** Reads the configuration again and resolves when it is active. Fails if it is invalid; the old one then stays active. */
	reload(): Promise<void>;
}

/**
 * Loads the first configuration. `readAgain` returns the configuration for a reload; without it, reloads change nothing.
 *
 * Errors: `TLS_FILE_INVALID`, and the errors of invalid services, checks and watches.
 */
export function createActiveConfig(
	first: RuntimeConfig,
	readAgain: (() => Promise<RuntimeConfig>) | undefined,
	logger: Logger,
): ActiveConfig {
	let certified = (config: RuntimeConfig) => config;
	let certificateCount = 0;
	const tlsListeners: ((tls: HttpTls) => void)[] = [];
	// A reload does not switch on commands in checks.
	function* load(config: RuntimeConfig): Steps<LoadedConfig> {
		return {
			config,
			definitions: yield* parseDefinitions(config, first.scriptChecks.file),
			httpTls: httpTls(certified(config)),
		};
	}
	let current = withoutPause(load(first));
	warn(current, logger);
	const parts: PrepareReload[] = [];
	let allowReloads: () => void = () => {};
	// Reloads take turns, so that an older configuration never replaces a newer one.
	const reloads = new InOrder();
	const allowed = new Promise<void>((resolve) => {
		allowReloads = resolve;
	});
	void reloads.run(() => allowed);
	function activate(next: LoadedConfig): void {
		current = next;
		for (const changed of tlsListeners) changed(next.httpTls);
	}
	async function reloadNow(): Promise<void> {
		if (readAgain === undefined) return;
		const next = await inSlices(load(await readAgain()), nodeClock);
		const certifiedBefore = certificateCount;
		const changes = parts.map((prepare) => prepare(next));
		for (const change of changes) await change();
		// A new certificate may have arrived meanwhile.
		activate(certificateCount === certifiedBefore ? next : { ...next, httpTls: httpTls(certified(next.config)) });
		logger.setLevel(next.config.log.level, next.config.log.ofModules);
		warn(next, logger);
		logger.info("configuration reloaded");
	}
	return {
		current: () => current,
		onReload: (prepare) => void parts.push(prepare),
		onHttpTls: (changed) => void tlsListeners.push(changed),
		certify(withCertificate) {
			certified = withCertificate;
			certificateCount++;
			activate({ ...current, httpTls: httpTls(certified(current.config)) });
		},
		allowReloads,
		reload: () => reloads.run(reloadNow),
	};
}

function warn({ config: { warnings, tls } }: LoadedConfig, logger: Logger): void {
	const ofKeys = openKeyWarnings([tls.https, tls.internalRpc]);
	for (const warning of [...warnings, ...ofKeys]) logger.warn(warning);
}
