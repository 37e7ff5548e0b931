import { DiscoError } from "../../lib/errors.ts";
import type { HaproxyConfig } from "../config/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import { type ConfigFiles, createConfigFiles } from "./config-file.ts";
import { createDriver, type Driver, type DriverDependencies } from "./driver.ts";
import type { HaproxyStatus } from "./status.ts";

/** Manages all `haproxy` blocks of a configuration. */
export interface Haproxy {
	/** Adopts the servers that HAProxy already has, and starts watching the catalog. */
	start(): void;
	/**
	 * Returns the dependency that provides a backend's server lines for the configuration file. `text` is either the name
	 * of a backend in a block, or `BACKEND=SERVICE` for a backend that exists only while a template uses it. Error:
	 * `HAPROXY_BACKEND_UNKNOWN`.
	 */
	dependency(text: string): Dependency;
	/**
	 * Returns the reason why the dependency with this ID has no data yet. Returns undefined if it has data, or was not
	 * created by `dependency`.
	 */
	waitsFor(id: string): string | undefined;
	readonly files: ConfigFiles;
	/** Called when the reload command for these files has succeeded. */
	notifyReloaded(destinations: readonly string[]): void;
	/** Resolves when every reachable HAProxy has the latest state, or after `timeoutMs`. */
	settled(timeoutMs: number): Promise<void>;
	status(): readonly HaproxyStatus[];
	close(): Promise<void>;
}

export interface HaproxyDependencies extends Omit<DriverDependencies, "reload"> {
	/** Runs the `reload` command of a block. */
	readonly reload: (config: HaproxyConfig) => Promise<void>;
}

/** Returns the dependency ID of a backend's server lines. The test data for `disco-template test` uses the same ID. */
export function serversId(backend: string): string {
	return `haproxy.servers(${backend})`;
}

/** Creates the drivers of all blocks. Error: `DEPENDENCY_FORMAT` (a backend's `service`). */
export function createHaproxy(configs: readonly HaproxyConfig[], deps: HaproxyDependencies): Haproxy {
	const drivers = configs.map((config) =>
		createDriver(config, {
			...deps,
			reload: config.reload === undefined || deps.passive ? undefined : () => deps.reload(config),
		}),
	);
	const files = createConfigFiles();

	function dependency(text: string): Dependency {
		const { backend, service } = parseServersText(text);
		const definingDriver = drivers.find(({ config }) => config.backends.some(({ name }) => name === backend));
		const driver = definingDriver ?? findDriverForUnlisted(drivers, backend, service);
		if (driver.config.file === undefined) {
			throw new DiscoError(
				"HAPROXY_BACKEND_UNKNOWN",
				`haproxyServers: the haproxy block of backend "${backend}" does not set "config"; set "config" to this template's destination`,
			);
		}

		/**
		 * The abort signal of the watch for which the backend was last declared. It is aborted when no template uses the
		 * backend anymore, so a different signal means that the backend must be declared again.
		 */
		let declaredFor: AbortSignal | undefined;
		return {
			id: serversId(text),
			// Each disco-template manages its own HAProxy, so deduplication must not share these lines with other machines.
			local: true,
			async fetch(_context, { index, waitMs, signal }) {
				if (definingDriver === undefined && service !== undefined && declaredFor !== signal) {
					declaredFor = signal;
					driver.declare(backend, service, signal);
				}

				// The first query must not block, so it returns no value if the lines are not known yet.
				const lines = await driver.lines(backend, index, index === 0 ? 0 : waitMs, signal);
				return { value: lines?.text, index: lines?.version ?? Math.max(1, index), lastContactMs: 0 };
			},
		};
	}

	return {
		start() {
			for (const driver of drivers) driver.start();
		},

		dependency,

		waitsFor(id) {
			const text = /^haproxy\.servers\((.*)\)$/s.exec(id)?.[1];
			if (text === undefined) return undefined;
			const { backend } = parseServersText(text);
			return drivers.map((driver) => driver.waitsFor(backend)).find((reason) => reason !== undefined);
		},

		files: {
			...files,
			compare(destination, text, writeMarker) {
				for (const driver of drivers) if (driver.config.file === destination) driver.beforeConfigWrite(text);
				return files.compare(destination, text, writeMarker);
			},
		},

		notifyReloaded(destinations) {
			for (const driver of drivers) {
				if (driver.config.file !== undefined && destinations.includes(driver.config.file)) driver.notifyReloaded();
			}
		},

		async settled(timeoutMs) {
			await Promise.all(drivers.map((driver) => driver.settled(timeoutMs)));
		},

		status: () => drivers.map((driver) => driver.status()),
		async close() {
			await Promise.all(drivers.map((driver) => driver.close()));
		},
	};
}

/** Parses `BACKEND` or `BACKEND=SERVICE`. Backend names cannot contain `=`, but service names can. */
function parseServersText(text: string): { readonly backend: string; readonly service?: string } {
	const equals = text.indexOf("=");
	return equals < 0 ? { backend: text } : { backend: text.slice(0, equals), service: text.slice(equals + 1) };
}

/**
 * Returns the driver for a backend that a template declares as `BACKEND=SERVICE` and that no `haproxy` block defines.
 * Error: `HAPROXY_BACKEND_UNKNOWN`.
 */
function findDriverForUnlisted(drivers: readonly Driver[], backend: string, service: string | undefined): Driver {
	const backendError = (text: string) => new DiscoError("HAPROXY_BACKEND_UNKNOWN", `haproxyServers: ${text}`);

	if (service === undefined) {
		throw backendError(`no haproxy block defines backend "${backend}"; add backend "${backend}" { } to a block`);
	}
	if (!/^[A-Za-z0-9_.:-]+$/.test(backend) || service === "") {
		throw backendError(
			`${JSON.stringify(`${backend}=${service}`)} is not a valid BACKEND=SERVICE; a backend name can contain only letters, digits, "-", "_", "." and ":"`,
		);
	}

	const [driver, another] = drivers.filter(({ config }) => config.file !== undefined);
	if (driver === undefined || another !== undefined) {
		throw backendError(
			`BACKEND=SERVICE requires exactly one haproxy block that sets "config"; add backend "${backend}" { } to a block`,
		);
	}
	return driver;
}
