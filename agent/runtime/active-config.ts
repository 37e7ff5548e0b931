import { InOrder } from "../../lib/async/in-order.ts";
import { inSlices } from "../../lib/async/in-slices.ts";
import { type Steps, withoutPause } from "../../lib/async/steps.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { keyPermissionWarnings } from "../../lib/tls/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { HttpTls } from "../http/index.ts";
import { type Definitions, parseDefinitions } from "./definitions.ts";
import { httpTls } from "./listening.ts";

/** A valid configuration, together with its parsed definitions and the files that it refers to. */
export interface LoadedConfig {
	readonly config: RuntimeConfig;
	readonly definitions: Definitions;
	/** The certificates of the HTTPS addresses. */
	readonly httpTls: HttpTls;
}

/**
 * Validates a new configuration without changing anything, and returns a function that applies it to one component of
 * the agent.
 */
export type PrepareReload = (next: LoadedConfig) => () => Promise<void> | void;

/** The agent's current configuration. A reload replaces it. */
export interface ActiveConfig {
	current(): LoadedConfig;
	/**
	 * Registers a component that a reload must update. Components are updated in the order of their registration. Those
	 * that call `current` on every use do not need to register.
	 */
	onReload(prepare: PrepareReload): void;
	/** Calls `listener` whenever the certificates for the HTTPS addresses change. */
	onHttpTls(listener: (tls: HttpTls) => void): void;
	/**
	 * Sets the function that adds the certificate from `auto_encrypt` to a configuration, and reloads the HTTPS
	 * certificates with it. Called with each new certificate.
	 */
	setAutoEncryptCertificate(withCertificate: (config: RuntimeConfig) => RuntimeConfig): void;
	/**
	 * Allows reloads. Called after all components have registered; reloads that were requested earlier wait until then.
	 */
	allowReloads(): void;
	/**
	 * Reads the configuration again and resolves when it is active. Fails if it is invalid; the old one then stays
	 * active.
	 */
	reload(): Promise<void>;
}

/**
 * Loads the initial configuration. `readAgain` returns the configuration for a reload; without it, reloads change
 * nothing.
 *
 * Fails with `TLS_FILE_INVALID`, or with the error of an invalid service, check or watch.
 */
export function createActiveConfig(
	initial: RuntimeConfig,
	readAgain: (() => Promise<RuntimeConfig>) | undefined,
	logger: Logger,
): ActiveConfig {
	let addCertificate = (config: RuntimeConfig) => config;
	let certificateCount = 0;
	const tlsListeners: ((tls: HttpTls) => void)[] = [];

	// Script checks follow the initial configuration, so that a reload cannot enable them.
	function* load(config: RuntimeConfig): Steps<LoadedConfig> {
		return {
			config,
			definitions: yield* parseDefinitions(config, initial.scriptChecks.file),
			httpTls: httpTls(addCertificate(config)),
		};
	}

	let current = withoutPause(load(initial));
	logWarnings(current, logger);

	const preparers: PrepareReload[] = [];
	let allowReloads: () => void = () => {};
	// Reloads run one at a time, so that an older configuration never replaces a newer one.
	const reloads = new InOrder();
	const allowed = new Promise<void>((resolve) => {
		allowReloads = resolve;
	});
	// Block the queue of reloads until `allowReloads` is called.
	void reloads.run(() => allowed);

	function activate(next: LoadedConfig): void {
		current = next;
		for (const listener of tlsListeners) listener(next.httpTls);
	}

	async function reloadNow(): Promise<void> {
		if (readAgain === undefined) return;

		const next = await inSlices(load(await readAgain()), nodeClock);
		const certificateCountBefore = certificateCount;
		const changes = preparers.map((prepare) => prepare(next));
		for (const change of changes) await change();

		// If a new certificate arrived while the changes were applied, `next.httpTls` is outdated and must be rebuilt.
		const hasNewCertificate = certificateCount !== certificateCountBefore;
		activate(hasNewCertificate ? { ...next, httpTls: httpTls(addCertificate(next.config)) } : next);

		logger.setLevel(next.config.log.level, next.config.log.moduleLevels);
		logWarnings(next, logger);
		logger.info("configuration reloaded");
	}

	return {
		current: () => current,
		onReload: (prepare) => void preparers.push(prepare),
		onHttpTls: (listener) => void tlsListeners.push(listener),
		setAutoEncryptCertificate(withCertificate) {
			addCertificate = withCertificate;
			certificateCount++;
			activate({ ...current, httpTls: httpTls(addCertificate(current.config)) });
		},
		allowReloads,
		reload: () => reloads.run(reloadNow),
	};
}

function logWarnings({ config: { warnings, tls } }: LoadedConfig, logger: Logger): void {
	const keyWarnings = keyPermissionWarnings([tls.https, tls.internalRpc]);
	for (const warning of [...warnings, ...keyWarnings]) logger.warn(warning);
}
