/**
 * Defines how the leader records incidents, which are route outages and ejections of instances, in the KV store. A key
 * exists for as long as its incident lasts. Each write carries a note, and the web UI shows those notes on its Changes
 * page.
 */

import { isFailingTraffic, type RouteCause, type RouteReport, routeCauses } from "../api/routes.ts";

export const incidentPrefix = "disco/routes/state/incidents/";

/** Incidents beyond this limit appear in the status, but are not recorded until others have ended. */
export const incidentsMax = 1_000;

/** The problem reported for a route whose first certificate is being ordered and has not failed yet. */
export const orderingText = "its certificate is being ordered";
/** Ordering a first certificate for longer than this is unusual. */
const routineOrderMs = 300_000;

/** The explanation for an ejection starts with this text if failed probes caused the ejection. */
export const failedProbesText = "failed its probes";

/** The value of an incident key. */
export interface Incident {
	readonly State: "down" | "degraded";
	readonly Since: string;
	readonly Cause: RouteCause | undefined;
	/** For the cause `no-instance`: whether instances exist, as during maintenance. 0.9.0 does not record it. */
	readonly HasInstances?: boolean;
	/** Set if the cause or the ejected instances have changed since the incident began: when that last happened. */
	readonly ChangedAt?: string;
	readonly Text: string;
	/** The names of the ejected instances. */
	readonly Ejected: readonly string[];
	/** The service of the ejected instances. */
	readonly Service?: string;
	/** The balancer processes that have reported the incident. */
	readonly Reporters: readonly { readonly Node: string; readonly StartedAt: string }[];
	/** Set if the route has worked at times since the incident began. */
	readonly HasBreaks?: true;
	/** When the problem disappeared. The key is kept for a while in case the problem returns. */
	readonly EndedAt?: string;
}

/** The content of the note that is attached to a write of an incident key. */
export interface IncidentEvent
	extends Pick<Incident, "State" | "Since" | "Text" | "HasBreaks" | "ChangedAt" | "Service"> {
	readonly Ejected?: readonly string[];
	/**
	 * Set once the incident is over. `ended` means that the route has recovered, and `removed` that it no longer exists.
	 */
	readonly End?: { readonly Kind: "ended" | "removed"; readonly Time: string };
}

/**
 * Returns whether a cause can only be detected from requests. A newly started balancer is not yet aware of such causes.
 */
export function isDetectedFromTraffic(cause: RouteCause | undefined): boolean {
	return isFailingTraffic(cause) || cause === "ejected" || cause === "login-service";
}

/** Returns whether a route is merely waiting for its first certificate, and has not been waiting unusually long. */
export function isRoutineOrder({ Problems: [first], Since = "" }: RouteReport, nowMs: number): boolean {
	return first === orderingText && nowMs - Date.parse(Since) < routineOrderMs;
}

/**
 * Returns the key for a route's incident: `ADDRESS` or `ADDRESS/PROJECT` below the prefix, with `%` and `/` escaped.
 */
export function incidentKey({ Address, Project }: Pick<RouteReport, "Address" | "Project">): string {
	const parts = Project === undefined ? [Address] : [Address, Project];
	return incidentPrefix + parts.map((part) => part.replaceAll("%", "%25").replaceAll("/", "%2F")).join("/");
}

/** Returns the route that an incident key refers to, or undefined for any other key. */
export function parseIncidentKey(key: string): Pick<RouteReport, "Address" | "Project"> | undefined {
	if (!key.startsWith(incidentPrefix)) return undefined;

	const parts = key.slice(incidentPrefix.length).split("/");
	const [Address = "", Project] = parts.map((part) => part.replaceAll("%2F", "/").replaceAll("%25", "%"));
	return { Address, ...(Project !== undefined && { Project }) };
}

/**
 * Formats a note that is also human-readable in the API:
 * `down since TIME, with breaks, changed at TIME, ejected SERVICE INSTANCE..., ended at TIME: TEXT`.
 */
export function incidentNote(event: IncidentEvent): string {
	const { State, Since, HasBreaks, ChangedAt, Service, Ejected = [], End, Text } = event;
	const parts = [
		`${State} since ${Since}`,
		HasBreaks && "with breaks",
		ChangedAt && `changed at ${ChangedAt}`,
		Service && `ejected ${[Service, ...Ejected].map(escapeName).join(" ")}`,
		End && `${End.Kind} at ${End.Time}`,
	];
	return `${parts.filter(Boolean).join(", ")}: ${Text}`;
}

/** Escapes the characters that separate the parts of a note. */
const escapeName = (name: string) => name.replaceAll(/[% ,:]/g, encodeURIComponent);
const unescapeName = (name: string) => name.replaceAll(/%(?:25|20|2C|3A)/g, decodeURIComponent);

const notePattern =
	/^(down|degraded) since (\S+Z)(, with breaks)?(?:, changed at (\S+Z))?(?:, ejected ([^,:]+))?(?:, (ended|removed) at (\S+Z))?: (.*)$/s;

/**
 * Parses a note from `incidentNote`. Returns undefined if it has another format, because then another program wrote it.
 */
export function parseIncidentNote(note: string): IncidentEvent | undefined {
	const [, state, Since, breaks, ChangedAt, names, kind, Time, Text = ""] = notePattern.exec(note) ?? [];
	if (!isTime(Since)) return undefined;

	const [Service, ...Ejected] = names?.split(" ").map(unescapeName) ?? [];
	const event = {
		State: state === "down" ? "down" : "degraded",
		Since,
		Text,
		...(breaks ? { HasBreaks: true as const } : {}),
		...(isTime(ChangedAt) && { ChangedAt }),
		...(Service !== undefined && { Service, Ejected }),
	} as const;
	if (kind === undefined) return event;
	return isTime(Time) ? { ...event, End: { Kind: kind === "ended" ? "ended" : "removed", Time } } : undefined;
}

/**
 * Parses the value of an incident key. Returns undefined if it has another format, because then another program wrote
 * it.
 */
export function parseIncident(text: string): Incident | undefined {
	let fields: Readonly<Record<string, unknown>>;
	try {
		fields = { ...(JSON.parse(text) as object) };
	} catch {
		return undefined;
	}

	const { State, Since, Cause, HasInstances, ChangedAt, Text, Ejected, Service, Reporters, HasBreaks, EndedAt } =
		fields;
	if ((State !== "down" && State !== "degraded") || !isTime(Since) || typeof Text !== "string") return undefined;
	if (!Array.isArray(Ejected) || !Array.isArray(Reporters)) return undefined;

	return {
		State,
		Since: new Date(Since).toISOString(),
		Cause: routeCauses.find((cause) => cause === Cause),
		Text,
		Ejected: Ejected.filter((name) => typeof name === "string"),
		Reporters: Reporters.filter((each) => typeof each?.Node === "string" && typeof each.StartedAt === "string"),
		...(typeof HasInstances === "boolean" && { HasInstances }),
		...(HasBreaks === true && { HasBreaks }),
		...(isTime(ChangedAt) && { ChangedAt }),
		...(typeof Service === "string" && { Service }),
		...(isTime(EndedAt) && { EndedAt }),
	};
}

function isTime(value: unknown): value is string {
	return typeof value === "string" && !Number.isNaN(Date.parse(value));
}
