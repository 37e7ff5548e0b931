import { isDeepStrictEqual } from "node:util";
import { backoffMs } from "../../lib/async/backoff.ts";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { ClusterStatus, MergedRoute } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import {
	type Incident,
	incidentKey,
	incidentNote,
	incidentsMax,
	isDetectedFromTraffic,
	isRoutineOrder,
} from "../../protocol/routes/incidents.ts";
import { mayHideRoutes } from "../conclusions.ts";
import { hidePasswords } from "../hide-secrets.ts";
import { isCertificateResolved, isIncident } from "./open-incidents.ts";

/**
 * A problem that was not detected from failed requests must last this long to become an incident. This is longer than a
 * normal restart, and than a route's default hold time, so neither causes an incident.
 */
const durationMsMin = 30_000;
/**
 * An incident is closed once its problem has been absent for this long. The time doubles each time the same route's
 * incident is closed. An ejection also ends when all instances begin to fail, and that outage is detected only later.
 */
const closeDelays = { down: { firstMs: 10_000, maxMs: 1_800_000 }, degraded: { firstMs: 30_000, maxMs: 1_800_000 } };
/** After this many ends, a route counts as flapping, and even an ejection has to wait for the delay. */
const earlyEndsMax = 5;
/** The time between two status reports. */
const reportMs = 5_000;
/** The minimum delay between two updates of an open incident. It doubles with each update. */
const updateDelay = { firstMs: 5_000, maxMs: 1_800_000 };
/** Both delays are reset after this long without a write for the route. */
const resetAfterMs = 3_600_000;
/**
 * An incident that recurs within this time keeps its original start time. The time is longer for `degraded`, because an
 * ejected instance may take longer to fail again.
 */
const relapseMs = { down: 60_000, degraded: 300_000 };

/** A balancer may report a success this long after it, so only a later one shows a break in an outage. */
const servedDelayMs = 10_000;

/** The maximum number of writes for each status report. */
const writesMax = 50;
/** The maximum number of ejected instances, and of balancers, that an incident lists. */
const namesMax = 10;
const textLengthMax = 1_000;
/** The maximum number of causes that are remembered from the time before an incident is stored. */
const earlyCausesMax = 5;

/** A write to an incident's key. */
export interface IncidentWrite {
	readonly key: string;
	/** Undefined deletes the key. */
	readonly incident: Incident | undefined;
	/** The text for the key's history. Empty if the change does not need to be shown to users. */
	readonly note: string;
}

/** A cause as it was first observed, and when that was. */
interface DatedCause {
	readonly observed: Incident;
	readonly sinceMs: number;
}

interface RouteHistory {
	/**
	 * Since when the status reports have disagreed with the stored record: they show an incident that is not stored yet,
	 * or no longer show one that is.
	 */
	differsSinceMs?: number | undefined;
	/** When the route was last seen degraded. An outage began later, even if its instances were already failing. */
	degradedMs?: number;
	/** Since when the route has only had ejected instances. */
	ejectingSinceMs?: number | undefined;
	/** The cause that the statuses have shown last. */
	latestCause?: DatedCause;
	/** The causes from before the incident was stored, oldest first. Each one stays here until it is stored. */
	earlyCauses: readonly DatedCause[];
	/** The time of the last write. */
	writtenMs: number;
	/** How often the route's incidents were updated, and how often they were closed. These counts lengthen the delays. */
	updates: number;
	ends: number;
	/** The incident that was closed last, and when it ended. */
	ended?: { readonly incident: Incident; readonly atMs: number };
}

/**
 * Decides from a series of status reports when route incidents begin, change and end. Each open incident is stored in
 * one key. An incident ends in two steps: first it gets an `EndedAt` time, and if the problem does not return soon, it
 * is closed by deleting its key.
 */
export class IncidentLog {
	readonly #histories = new BoundedMap<string, RouteHistory>({ entriesMax: 4 * incidentsMax });
	/** The histories that the previous call to `update` examined. */
	#previouslySeen: readonly RouteHistory[] = [];

	/**
	 * Returns the writes that are due, given the incidents that are currently stored (`recorded`). A write that fails is
	 * returned again by the next call, because `recorded` has not changed.
	 */
	update(status: ClusterStatus, recorded: ReadonlyMap<string, Incident>, nowMs: number): readonly IncidentWrite[] {
		const current = currentIncidents(status, recorded, nowMs);
		const writes: IncidentWrite[] = [];
		const seen = new Set<RouteHistory>();

		for (const key of new Set([...recorded.keys(), ...current.keys()])) {
			const history = this.#loadHistory(key, nowMs);
			const stored = recorded.get(key);
			const route = current.get(key);
			if (route?.State === "degraded") history.degradedMs = nowMs;
			const isEjecting = route !== undefined && isOnlyEjecting(route);
			history.ejectingSinceMs = isEjecting ? (history.ejectingSinceMs ?? nowMs) : undefined;

			const isOver = stored !== undefined && isIncidentOver(stored, route);
			const differsFromStored = stored === undefined || (isOver && !mayHideRoutes(status));
			history.differsSinceMs = differsFromStored ? (history.differsSinceMs ?? nowMs) : undefined;
			seen.add(history);
			if (writes.length >= writesMax) continue;

			const write: Omit<IncidentWrite, "key"> | undefined = isOver
				? endIncident(stored, route, history, () => mayStillExist(key, status), nowMs)
				: recordProblem(route, stored, status, history, nowMs);
			if (write === undefined) continue;

			history.writtenMs = nowMs;
			if (write.incident?.EndedAt === undefined) history.differsSinceMs = undefined;
			writes.push({ key, ...write });
		}

		// A problem that disappeared before it was recorded starts from zero if it returns.
		for (const history of this.#previouslySeen) {
			if (seen.has(history)) continue;
			history.differsSinceMs = undefined;
			history.ejectingSinceMs = undefined;
			history.earlyCauses = [];
		}
		this.#previouslySeen = [...seen];
		return writes;
	}

	/** Returns the write that ends an incident now, because its probes have succeeded. */
	recover(key: string, incident: Incident, nowMs: number): IncidentWrite {
		const history = this.#loadHistory(key, nowMs);
		history.writtenMs = nowMs;
		return { key, ...closeIncident(incident, history, "ended", nowMs) };
	}

	#loadHistory(key: string, nowMs: number): RouteHistory {
		const history = this.#histories.get(key) ?? { writtenMs: -Infinity, updates: 0, ends: 0, earlyCauses: [] };
		if (nowMs - history.writtenMs > resetAfterMs) {
			history.updates = 0;
			history.ends = 0;
		}
		this.#histories.set(key, history);
		return history;
	}
}

/**
 * Returns the routes that have an incident, by key. A route whose incident is not recorded yet is included only while
 * there are fewer than `incidentsMax` incidents.
 */
function currentIncidents({ Routes = [] }: ClusterStatus, recorded: ReadonlyMap<string, Incident>, nowMs: number) {
	const current = new Map<string, MergedRoute>();
	let freeSlots = incidentsMax - recorded.size;

	for (const route of Routes) {
		if (!route.IsUnconfirmed && !isIncident(route)) continue;
		const key = incidentKey(route);
		// Waiting for a first certificate is not an incident.
		if (!recorded.has(key) && isRoutineOrder(route, nowMs)) continue;
		if (current.has(key)) continue;

		if (recorded.has(key)) current.set(key, route);
		else if (freeSlots > 0) {
			freeSlots--;
			current.set(key, route);
		}
	}
	return current;
}

/**
 * Returns whether a stored incident is over. `route` is undefined if the route has no problem any more. The incident is
 * also over if the route now has a milder or different problem, which becomes a new incident.
 */
function isIncidentOver(stored: Incident, route: MergedRoute | undefined): boolean {
	return route === undefined || isMilder(route, stored) || isCertificateResolved(route, stored);
}

/** Returns whether a route that has an incident serves its visitors, because it has ejected the failing instances. */
function isOnlyEjecting({ Cause, Balancers, IsUnconfirmed }: MergedRoute): boolean {
	const isServing = !IsUnconfirmed && Balancers.every(({ State }) => State !== "down");
	return isServing && (Cause === "ejected" || !isDetectedFromTraffic(Cause));
}

function isMilder(route: MergedRoute, stored: Incident): boolean {
	return stored.State === "down" && route.State !== "down";
}

/** Returns the write that begins or updates the incident for a route's confirmed problem, if one is due. */
function recordProblem(
	route: MergedRoute | undefined,
	stored: Incident | undefined,
	status: ClusterStatus,
	history: RouteHistory,
	nowMs: number,
): Omit<IncidentWrite, "key"> | undefined {
	if (route === undefined || route.IsUnconfirmed) return undefined;

	const observed = buildIncident(route, status, history.differsSinceMs ?? nowMs, history);
	const { latestCause } = history;
	const isSame = latestCause !== undefined && hasSameCause(latestCause.observed, observed);
	history.latestCause = isSame ? latestCause : { observed, sinceMs: nowMs };
	if (stored === undefined) return beginIncident(observed, history, nowMs);

	const early = recordEarlyCause(stored, history);
	if (early !== undefined) return early;

	// A short break can fall between two status reports.
	const hasServed = Date.parse(route.ServedAt ?? "") > Date.parse(stored.Since) + servedDelayMs;
	// Clients that ignore a bad certificate are served throughout.
	const isOutage = stored.State === "down" && stored.Cause !== "certificate" && stored.EndedAt === undefined;
	if (hasServed && isOutage && !stored.HasBreaks) return { incident: { ...stored, HasBreaks: true }, note: "" };

	return reviseIncident(stored, observed, history, nowMs);
}

/** Returns whether a route may still exist. A balancer with very many routes omits the healthy ones from its report. */
function mayStillExist(key: string, { Routes = [], Balancers = [] }: ClusterStatus): boolean {
	return (
		Balancers.some(({ RoutesLeftOut }) => RoutesLeftOut > 0) ||
		Routes.some((route) => route.State !== "refused" && incidentKey(route) === key)
	);
}

function buildIncident(
	route: MergedRoute,
	{ Balancers = [] }: ClusterStatus,
	noticedMs: number,
	{ degradedMs = 0, ejectingSinceMs, ended }: RouteHistory,
): Incident {
	const State = route.State === "down" ? "down" : "degraded";
	const Ejected = route.Instances.filter((instance) => instance.Ejected).map(shortInstanceName);

	const failing = route.Balancers.filter((balancer) => balancer.State !== "ok");
	const down = failing.filter((balancer) => balancer.State === "down");
	const hosts = (down.length > 0 ? down : failing).map(({ Host }) => Host);
	const reporters = Balancers.filter(({ Host }) => hosts.includes(Host));

	const text = hidePasswords(route.Problems.join("; "));
	const Cause = isOnlyEjecting(route) ? "ejected" : route.Cause;
	const sinceMs = Math.min(Date.parse(route.Since ?? "") || noticedMs, noticedMs);
	// The route may have had a milder problem before this incident, such as one failing check.
	const ejectedMs = ejectingSinceMs === undefined ? 0 : Math.max(ejectingSinceMs - reportMs, ended?.atMs ?? 0);
	const earliestMs = State === "down" ? degradedMs : ejectedMs;
	return {
		State,
		Since: new Date(Math.max(sinceMs, earliestMs)).toISOString(),
		Cause,
		...(Cause === "no-instance" && { HasInstances: route.Instances.length > 0 }),
		Text: text.length > textLengthMax ? `${text.slice(0, textLengthMax)}...` : text,
		Ejected: State === "down" ? [] : Ejected.sort().slice(0, namesMax),
		...(State === "degraded" && Ejected.length > 0 && { Service: route.Service }),
		Reporters: reporters.slice(0, namesMax).map(({ Node = "", StartedAt = "" }) => ({ Node, StartedAt })),
	};
}

/**
 * Returns the write that records a new incident with its first cause, or undefined if its problem has not lasted long
 * enough yet.
 */
function beginIncident(observed: Incident, history: RouteHistory, nowMs: number) {
	history.earlyCauses = withCause(history.earlyCauses, observed, nowMs);

	// A busy leader may notice an outage late, but the balancers have dated it.
	const sinceMs = observed.State === "down" ? Date.parse(observed.Since) : history.differsSinceMs;
	const lastedMs = nowMs - (sinceMs ?? nowMs);
	if (!isDetectedFromTraffic(observed.Cause) && lastedMs < durationMsMin) return undefined;

	const { ended, earlyCauses } = history;
	const first = { ...(earlyCauses[0]?.observed ?? observed), Since: observed.Since, Reporters: observed.Reporters };
	const continues = ended !== undefined && isRelapse(first, ended.incident, ended.atMs);
	const incident = continues ? asRelapse(first, ended.incident) : first;
	return { incident, note: incidentNote(incident) };
}

/**
 * Appends the observed cause if it is new. Causes of another state, and a certificate problem that is over, belong to
 * another incident and are dropped.
 */
function withCause(causes: readonly DatedCause[], observed: Incident, nowMs: number): readonly DatedCause[] {
	const own = causes.filter(
		({ observed: { State, Cause } }) =>
			State === observed.State && (Cause !== "certificate" || Cause === observed.Cause),
	);
	const last = own.at(-1);
	if (last !== undefined && hasSameCause(last.observed, observed)) return own;
	return [...own.slice(0, earlyCausesMax - 1), { observed, sinceMs: nowMs }];
}

/** Returns the write for the next cause from before the incident was stored, if one is left. */
function recordEarlyCause(stored: Incident, history: RouteHistory) {
	const index = history.earlyCauses.findIndex(({ observed }) => !hasSameCause(observed, stored));
	history.earlyCauses = index < 0 ? [] : history.earlyCauses.slice(index);

	const [next] = history.earlyCauses;
	return next && changeCause(stored, { ...next.observed, Reporters: stored.Reporters }, next.sinceMs);
}

function changeCause({ Since, HasBreaks, EndedAt }: Incident, observed: Incident, changedMs: number) {
	const incident = {
		...observed,
		Since,
		ChangedAt: new Date(changedMs).toISOString(),
		...(HasBreaks && { HasBreaks }),
		...(EndedAt && { EndedAt }),
	};
	return { incident, note: incidentNote(incident) };
}

function asRelapse(observed: Incident, { Since, ChangedAt }: Incident): Incident {
	return { ...observed, Since, HasBreaks: true, ...(ChangedAt && { ChangedAt }) };
}

function hasSameCause(a: Incident, b: Incident): boolean {
	const hasSameInstances = (a.HasInstances ?? b.HasInstances) === (b.HasInstances ?? a.HasInstances);
	return a.Cause === b.Cause && hasSameInstances && isDeepStrictEqual(a.Ejected, b.Ejected);
}

/** Returns whether an incident is a recurrence of one that ended shortly before. */
function isRelapse(observed: Incident, ended: Incident, endedMs: number): boolean {
	return (
		ended.State === observed.State &&
		hasSameCause(ended, observed) &&
		Date.parse(observed.Since) - endedMs <= relapseMs[observed.State]
	);
}

/**
 * Returns the write that updates a recorded incident, if one is due. A change to the text alone causes no write,
 * because its figures may change constantly.
 */
function reviseIncident(stored: Incident, observed: Incident, history: RouteHistory, nowMs: number) {
	// The stored incident has ended, but is not closed yet. Reopen it if this is the same problem, and otherwise close it
	// to make room for the new one.
	if (stored.EndedAt !== undefined && !hasWorsened(stored, observed)) {
		const endedMs = Date.parse(stored.EndedAt);
		if (!isRelapse(observed, stored, endedMs)) return closeIncident(stored, history, "ended", endedMs);
		return { incident: asRelapse(observed, stored), note: "" };
	}

	if (observed.State !== stored.State) return { incident: observed, note: incidentNote(observed) };

	const hasNewCause = !hasSameCause(observed, stored);
	if (!hasNewCause && isDeepStrictEqual(observed.Reporters, stored.Reporters)) return undefined;
	if (nowMs - history.writtenMs < backoffMs(updateDelay, history.updates + 1)) return undefined;

	history.updates++;
	if (!hasNewCause) return { incident: { ...stored, Reporters: observed.Reporters }, note: "" };

	// The write may have been delayed, so it has the time at which the cause changed.
	return changeCause(stored, observed, history.latestCause?.sinceMs ?? nowMs);
}

/** Returns whether an outage began about when a milder incident seemed to end, so that nothing has recovered. */
function hasWorsened({ State, EndedAt = "" }: Incident, observed: Incident): boolean {
	const breakMs = Date.parse(observed.Since) - Date.parse(EndedAt);
	// Only a request or a probe can show that a readmitted instance still fails, and the first one takes a moment.
	const breakMsMax = isDetectedFromTraffic(observed.Cause) ? closeDelays.down.firstMs : 0;
	return State === "degraded" && observed.State === "down" && breakMs <= breakMsMax;
}

/**
 * Returns the next write for an incident whose problem is gone, if one is due. `EndedAt` is stored immediately, so that
 * a restart cannot undo the end. The incident is closed, which users see, only after some time has passed without a
 * relapse, or if its key is needed for an ejection on the `route`, which serves again.
 */
function endIncident(
	incident: Incident,
	route: MergedRoute | undefined,
	history: RouteHistory,
	exists: () => boolean,
	nowMs: number,
) {
	if (history.differsSinceMs === undefined) return undefined;
	if (incident.EndedAt === undefined)
		return { incident: { ...incident, EndedAt: new Date(history.differsSinceMs).toISOString() }, note: "" };

	const early = recordEarlyCause(incident, history);
	if (early !== undefined) return early;

	const atMs = Date.parse(incident.EndedAt);
	const isKeyNeeded = route !== undefined && isOnlyEjecting(route) && history.ends < earlyEndsMax;
	if (!isKeyNeeded && nowMs - atMs < backoffMs(closeDelays[incident.State], history.ends + 1)) return undefined;

	return closeIncident(incident, history, exists() ? "ended" : "removed", atMs);
}

/**
 * Returns the write that deletes an incident's key. `ended` means that the route has recovered, and `removed` that it
 * no longer exists.
 */
function closeIncident(incident: Incident, history: RouteHistory, Kind: "ended" | "removed", atMs: number) {
	history.ends++;
	history.earlyCauses = [];
	history.ended = { incident, atMs };

	const End = { Kind, Time: new Date(atMs).toISOString() };
	return { incident: undefined, note: incidentNote({ ...incident, End }) };
}
