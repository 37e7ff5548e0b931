/**
 * The KV keys in which `disco deploy` records its state, and the formats of their values. `disco status`, the
 * notifications and the web UI read them (docs/reference/deploy.md).
 */

import { toFields, toStrings } from "../../lib/json/record-fields.ts";
import { type ProjectCoverage, parseCoverage } from "./coverage.ts";

/** Every machine's balancer token may write under this prefix. */
export const deploymentPrefix = "disco/routes/state/deploy/";

/** The maximum number of keys that `disco status` and the notifications read. Each project has two keys. */
export const deploymentKeysMax = 2_000;

/**
 * The `lock` key is held during a deployment and stores its `DeploymentProgress`. The `result` key stores the last
 * `DeploymentResult`.
 */
type KeyKind = "lock" | "result";

/** The state of a deployment that is running or was interrupted. */
export interface DeploymentProgress {
	/** Who started the deployment, as `USER@MACHINE`. */
	readonly Author: string;
	readonly Since: string;
	/** For each unfinished `SERVICE@NODE`, the short IDs of the containers that a rollback keeps. */
	readonly Pending: Readonly<Record<string, readonly string[]>>;
	/** Set after an unfinished or failed run: the position of the release that `disco rollback` then returns to. */
	readonly RollbackIndex?: number;
	/** The pending databases (`SERVICE@NODE`) whose new image has not been ready yet. Absent in records of 0.8.0. */
	readonly Converting?: readonly string[];
	/** The addresses that the new version no longer has. Their loss is no failure while the command holds its lock. */
	readonly Removing?: readonly string[];
	/** The services in the catalog whose routes are new. They need not work yet while the command holds its lock. */
	readonly Starting?: readonly string[];
	/** The machines that have each service's current version. It outlasts the command, unless 0.8.0 runs the next. */
	readonly Coverage?: ProjectCoverage;
	/** Absent in records written by 0.5.0. */
	readonly Gates?: Gates;
}

/**
 * Controls which of a project's containers may receive requests from the balancers.
 * balancer/routes/deployment-gates.ts applies it.
 */
export interface Gates {
	/** The version switches in progress, keyed by `SERVICE@NODE`. */
	readonly Switches: Readonly<Record<string, Switch>>;
	/** `NAME@NODE` of containers whose requests are held back. The hold ends when `disco deploy` loses its lock. */
	readonly Held: readonly string[];
	/**
	 * The addresses of the routes that the command is working on. While such a route has no instance, its requests wait
	 * for longer than the default hold time. That also ends with the lock. Absent in records written by 0.6.0.
	 */
	readonly Routes?: readonly string[];
	/** `CONTAINER@NODE` of containers whose health command has passed, while Docker still says `starting`. */
	readonly Healthy: readonly string[];
}

/** Selects which of two versions of a service on one host receives the requests. */
export interface Switch {
	/** The container names of both versions. A name also matches the numbered containers `NAME-1`, `NAME-2` and so on. */
	readonly Names: readonly string[];
	/** The containers that receive the requests. The others stay in standby as long as one of these is usable. */
	readonly Serving: readonly string[];
}

/** Makes an agent register the new containers of a service in maintenance, so that no template uses them yet. */
export interface Standby {
	/** The service's name in the catalog. */
	readonly Service: string;
	/** A container's name, which also matches the numbered containers `NAME-1`, `NAME-2` and so on. */
	readonly Name: string;
	/** The names of the containers that keep serving, even if they restart. */
	readonly Except: readonly string[];
}

/** A standby, and the maintenance of its instances, expire after this time unless the standby is renewed. */
export const standbyMs = 15_000;

export interface DeploymentResult {
	readonly Outcome: "deployed" | "rolled-back" | "failed";
	readonly Time: string;
	/**
	 * A description of the outcome. It may name services, images and containers, but never includes environment variables
	 * or log lines, which could be secret.
	 */
	readonly Text: string;
}

/**
 * The maintenance reason for a container that is being replaced. When balancers see this reason, they also move the
 * container's sticky sessions to other instances. It begins with the same words as the registrator's own maintenance
 * reason, so that the registrator ends the maintenance when its TTL expires.
 */
export const replacementReason = "draining until disco deploy has replaced it";

export function deploymentKey(project: string, kind: KeyKind): string {
	return `${deploymentPrefix}${project}/${kind}`;
}

/**
 * Returns the key that stores a project's releases. It is outside of `deploymentPrefix`, because every balancer reads
 * all keys under that prefix and does not need this one.
 */
export function releasesKey(project: string): string {
	return `disco/routes/state/releases/${project}`;
}

/** Returns the project of a deployment key of the given kind, or undefined for any other key. */
export function parseDeploymentKey(key: string, kind: KeyKind): string | undefined {
	const [project = ""] = key.slice(deploymentPrefix.length).split("/");
	return key === deploymentKey(project, kind) ? project : undefined;
}

/** Parses the value of a `lock` key. Returns undefined if it is not in the format that `disco deploy` writes. */
export function parseProgress(text: string): DeploymentProgress | undefined {
	const { Author, Since, Pending, Gates, RollbackIndex, Converting, Removing, Starting, Coverage } = parseObject(text);
	if (typeof Author !== "string" || !isTime(Since) || typeof Pending !== "object" || Pending === null) return undefined;

	const validPending = Object.entries(Pending).filter(([, ids]) => Array.isArray(ids));
	return {
		Author,
		Since,
		...(typeof RollbackIndex === "number" && { RollbackIndex }),
		...(Converting !== undefined && { Converting: toStrings(Converting) }),
		...(Removing !== undefined && { Removing: toStrings(Removing) }),
		...(Starting !== undefined && { Starting: toStrings(Starting) }),
		...(Coverage !== undefined && { Coverage: parseCoverage(Coverage) }),
		Pending: Object.fromEntries(validPending),
		...(Gates !== undefined && { Gates: parseGates(Gates) }),
	};
}

function parseGates(value: unknown): Gates {
	const { Switches, Held, Routes, Healthy } = toFields(value);
	const switches = Object.entries(toFields(Switches)).map(([key, each]) => {
		const { Names, Serving } = toFields(each);
		return [key, { Names: toStrings(Names), Serving: toStrings(Serving) }] as const;
	});

	return {
		Switches: Object.fromEntries(switches),
		Held: toStrings(Held),
		Routes: toStrings(Routes),
		Healthy: toStrings(Healthy),
	};
}

/** Returns the gates that remain once `disco deploy` has exited, and will never release what it held. */
export function withoutHolds(gates: Gates): Gates {
	return { ...gates, Held: [], Routes: [] };
}

/** Parses the value of a `result` key. Returns undefined if it is not in the format that `disco deploy` writes. */
export function parseResult(text: string): DeploymentResult | undefined {
	const { Outcome, Time, Text } = parseObject(text);
	const isKnown = Outcome === "deployed" || Outcome === "rolled-back" || Outcome === "failed";
	return isKnown && isTime(Time) && typeof Text === "string" ? { Outcome, Time, Text } : undefined;
}

function isTime(value: unknown): value is string {
	return typeof value === "string" && !Number.isNaN(Date.parse(value));
}

/** Parses a JSON object. Returns an empty object if the text is not valid JSON. */
export function parseObject(text: string): Readonly<Record<string, unknown>> {
	try {
		return { ...(JSON.parse(text) as object) };
	} catch {
		return {};
	}
}
