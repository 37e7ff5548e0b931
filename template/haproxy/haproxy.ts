import { DiscoError } from "../../lib/errors.ts";
import type { HaproxyConfig } from "../config/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import { type ConfigFiles, createConfigFiles } from "./config-file.ts";
import { createDriver, type Driver, type DriverDependencies } from "./driver.ts";
import { type HaproxyStatus, isApplied } from "./status.ts";

/** Manages the HAProxy processes of a configuration, with or without `haproxy` blocks. */
export interface Haproxy {
	/** Adopts the servers that HAProxy already has, and starts watching the catalog. */
	start(): void;
	/**
	 * Returns the dependency that provides a backend's server lines for the configuration file. `text` is either the name
	 * of a backend in a block, or `BACKEND=SERVICE` for a backend that exists only while a template uses it.
	 * `destination` is that of the calling template. Error: `HAPROXY_BACKEND_UNKNOWN`.
	 */
	dependency(text: string, destination: string): Dependency;
	/**
	 * Returns the reason why the dependency with this ID has no data yet. Returns undefined if it has data, or was not
	 * created by `dependency`.
	 */
	waitsFor(id: string): string | undefined;
	readonly files: ConfigFiles;
	/** Called when the reload command for these files has succeeded. */
	notifyReloaded(destinations: readonly string[]): void;
	/** Called when `-exec` has run its command, or has started or reloaded its program. */
	notifyExecSucceeded(): void;
	/** Returns whether HAProxy's state allows the program to report that it is ready. */
	isApplied(): boolean;
	/** Resolves when every reachable HAProxy has the latest state, or after `timeoutMs`. */
	settled(timeoutMs: number): Promise<void>;
	/** Returns undefined if no HAProxy is managed. */
	status(): readonly HaproxyStatus[] | undefined;
	close(): Promise<void>;
}

export interface HaproxyDependencies extends Omit<DriverDependencies, "reload" | "follower"> {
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

		return linesDependency(serversId(text), driver, backend, async (signal) => {
			if (definingDriver === undefined && service !== undefined) driver.declare(backend, service, signal);
		});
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

		notifyExecSucceeded() {},
		isApplied: () => isApplied(drivers.map((driver) => driver.status())),

		async settled(timeoutMs) {
			await Promise.all(drivers.map((driver) => driver.settled(timeoutMs)));
		},

		status: () => drivers.map((driver) => driver.status()),
		async close() {
			await Promise.all(drivers.map((driver) => driver.close()));
		},
	};
}

/**
 * Returns the dependency on a backend's server lines. `declare` is called before the first read of each watch, with a
 * signal that is aborted when no template uses the lines any more.
 */
export function linesDependency(
	id: string,
	driver: Driver,
	backend: string,
	declare: (signal: AbortSignal) => Promise<void>,
): Dependency {
	let declaredFor: AbortSignal | undefined;

	return {
		id,
		// Each disco-template manages its own HAProxy, so deduplication must not share these lines with other machines.
		local: true,
		async fetch(_context, { index, waitMs, signal }) {
			if (declaredFor !== signal) {
				declaredFor = signal;
				await declare(signal);
			}

			// The first query must not block, so it returns no value if the lines are not known yet.
			const lines = await driver.lines(backend, index, index === 0 ? 0 : waitMs, signal);
			return { value: lines?.text, index: lines?.version ?? Math.max(1, index), lastContactMs: 0 };
		},
	};
}

/** Parses `BACKEND` or `BACKEND=SERVICE`. Backend names cannot contain `=`, but service names can. */
export function parseServersText(text: string): { readonly backend: string; readonly service?: string } {
	const equals = text.indexOf("=");
	return equals < 0 ? { backend: text } : { backend: text.slice(0, equals), service: text.slice(equals + 1) };
}

/**
 * Returns the driver for a backend that a template declares as `BACKEND=SERVICE` and that no `haproxy` block defines.
 * Error: `HAPROXY_BACKEND_UNKNOWN`.
 */
function findDriverForUnlisted(drivers: readonly Driver[], backend: string, service: string | undefined): Driver {
	if (service === undefined) {
		throw backendError(`no haproxy block defines backend "${backend}"; add backend "${backend}" { } to a block`);
	}
	validateDeclaration(backend, service);

	const [driver, another] = drivers.filter(({ config }) => config.file !== undefined);
	if (driver === undefined || another !== undefined) {
		throw backendError(
			`BACKEND=SERVICE requires exactly one haproxy block that sets "config"; add backend "${backend}" { } to a block`,
		);
	}
	return driver;
}

/** Error: `HAPROXY_BACKEND_UNKNOWN`. */
export function validateDeclaration(backend: string, service: string): void {
	if (/^[A-Za-z0-9_.:-]+$/.test(backend) && service !== "") return;

	throw backendError(
		`${JSON.stringify(`${backend}=${service}`)} is not a valid BACKEND=SERVICE; a backend name can contain only letters, digits, "-", "_", "." and ":"`,
	);
}

function backendError(text: string): DiscoError {
	return new DiscoError("HAPROXY_BACKEND_UNKNOWN", `haproxyServers: ${text}`);
}
