import { isDeepStrictEqual } from "node:util";
import type { MergedRoute, Verdict } from "../../../lib/api/index.ts";
import { hidePasswords } from "../../../lib/api/verdict/hide-secrets.ts";
import { mayHideRoutes } from "../../../lib/api/verdict/unknown-facts.ts";
import { backoffMs } from "../../../lib/async/backoff.ts";
import { shortInstanceName } from "../../../lib/catalog/instance-name.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import {
	type Incident,
	incidentKey,
	incidentNote,
	incidentsMax,
	isFoundByTraffic,
	isRoutineOrder,
} from "../../../lib/routes/incidents.ts";
import { hasGotCertificate, isIncident } from "./open-incidents.ts";

/**
 * A cause other than failed requests must last this long to become an incident. A restart or the default hold is
 * shorter.
 */
const lastsMs = 30_000;
/** An incident ends once it has been absent for this long. The time doubles each time the incident returns. */
const endLimits = { firstMs: 10_000, maxMs: 1_800_000 };
/** The delay between two writes for an open incident. It doubles with each write. */
const updateLimits = { firstMs: 5_000, maxMs: 1_800_000 };
/** A route is treated as new after this long without a write. */
const memoryMs = 3_600_000;
/** An outage that returns within this time keeps its start. An ejected instance may take longer to relapse. */
const relapseMs = { down: 60_000, degraded: 300_000 };

const writesMax = 50;
const namesMax = 10;
const textLengthMax = 1_000;

/** A write to an incident's key. */
export interface IncidentWrite {
	readonly key: string;
	/** Undefined deletes the key. */
	readonly incident: Incident | undefined;
	/** Empty if the change does not need to be shown to users. */
	readonly note: string;
}

interface Track {
	/**
	 * When the verdicts first differed from the record, by showing an unrecorded incident or by lacking a recorded one.
	 */
	differsSinceMs?: number | undefined;
	writtenMs: number;
	updates: number;
	ends: number;
	ended?: { readonly incident: Incident; readonly atMs: number };
}

/** Decides from a series of verdicts when route incidents begin, change and end. */
export class IncidentLog {
	readonly #tracks = new BoundedMap<string, Track>({ entriesMax: 4 * incidentsMax });
	#pending: readonly Track[] = [];

	/** Returns the writes that are due. A write that fails is returned again, because `recorded` has not changed. */
	update(verdict: Verdict, recorded: ReadonlyMap<string, Incident>, nowMs: number): readonly IncidentWrite[] {
		const current = currentIncidents(verdict, recorded, nowMs);
		const writes: IncidentWrite[] = [];
		const seen = new Set<Track>();

		for (const key of new Set([...recorded.keys(), ...current.keys()])) {
			const track = this.#trackOf(key, nowMs);
			const [before, route] = [recorded.get(key), current.get(key)];

			const isOver =
				before !== undefined && (route === undefined || isMilder(route, before) || hasGotCertificate(route, before));
			const differs = before === undefined || (isOver && !mayHideRoutes(verdict));
			track.differsSinceMs = differs ? (track.differsSinceMs ?? nowMs) : undefined;
			seen.add(track);
			if (writes.length >= writesMax) continue;

			let write: Omit<IncidentWrite, "key"> | undefined;
			if (isOver) write = end(before, track, () => isListed(key, verdict), nowMs);
			else if (route !== undefined && !route.IsUnconfirmed) {
				const incident = incidentOf(route, verdict, track.differsSinceMs ?? nowMs);
				write = before === undefined ? begin(incident, track, nowMs) : revise(before, incident, track, nowMs);
			}
			if (write === undefined) continue;

			track.writtenMs = nowMs;
			if (write.incident?.EndedAt === undefined) track.differsSinceMs = undefined;
			writes.push({ key, ...write });
		}

		for (const track of this.#pending) if (!seen.has(track)) track.differsSinceMs = undefined;
		this.#pending = [...seen];
		return writes;
	}

	/** Returns the write that ends an incident now, because its probes have succeeded. */
	recover(key: string, incident: Incident, nowMs: number): IncidentWrite {
		const track = this.#trackOf(key, nowMs);
		track.writtenMs = nowMs;
		return { key, ...close(incident, track, "ended", nowMs) };
	}

	#trackOf(key: string, nowMs: number): Track {
		const track = this.#tracks.get(key) ?? { writtenMs: -Infinity, updates: 0, ends: 0 };
		if (nowMs - track.writtenMs > memoryMs) [track.updates, track.ends] = [0, 0];
		this.#tracks.set(key, track);
		return track;
	}
}

/**
 * Returns the routes that have an incident, by key. A route whose incident is not recorded yet is included only while
 * there is room.
 */
function currentIncidents({ Routes = [] }: Verdict, recorded: ReadonlyMap<string, Incident>, nowMs: number) {
	const current = new Map<string, MergedRoute>();
	let room = incidentsMax - recorded.size;

	for (const route of Routes) {
		if (!route.IsUnconfirmed && !isIncident(route)) continue;
		const key = incidentKey(route);
		if (!recorded.has(key) && isRoutineOrder(route, nowMs)) continue;
		if (!current.has(key) && (recorded.has(key) || room-- > 0)) current.set(key, route);
	}
	return current;
}

function isMilder(route: MergedRoute, before: Incident): boolean {
	return before.State === "down" && route.State !== "down";
}

/** Returns whether a route may still exist. A balancer with very many routes omits the healthy ones from its report. */
function isListed(key: string, { Routes = [], Balancers = [] }: Verdict): boolean {
	return (
		Balancers.some(({ RoutesLeftOut }) => RoutesLeftOut > 0) ||
		Routes.some((route) => route.State !== "refused" && incidentKey(route) === key)
	);
}

function incidentOf(route: MergedRoute, { Balancers = [] }: Verdict, noticedMs: number): Incident {
	const State = route.State === "down" ? "down" : "degraded";
	const Ejected = route.Instances.filter((instance) => instance.Ejected).map(shortInstanceName);

	const failing = route.Balancers.filter((balancer) => balancer.State !== "ok");
	const down = failing.filter((balancer) => balancer.State === "down");
	const hosts = (down.length > 0 ? down : failing).map(({ Host }) => Host);
	const reporters = Balancers.filter(({ Host }) => hosts.includes(Host));

	const text = hidePasswords(route.Problems.join("; "));
	const isOnlyEjection = down.length === 0 && !isFoundByTraffic(route.Cause);
	return {
		State,
		Since: new Date(Math.min(Date.parse(route.Since ?? "") || noticedMs, noticedMs)).toISOString(),
		Cause: isOnlyEjection ? "ejected" : route.Cause,
		Text: text.length > textLengthMax ? `${text.slice(0, textLengthMax)}...` : text,
		Ejected: State === "down" ? [] : Ejected.sort().slice(0, namesMax),
		Reporters: reporters.slice(0, namesMax).map(({ Node = "", StartedAt = "" }) => ({ Node, StartedAt })),
	};
}

function begin(found: Incident, track: Track, nowMs: number) {
	if (!isFoundByTraffic(found.Cause) && nowMs - (track.differsSinceMs ?? nowMs) < lastsMs) return undefined;

	const { ended } = track;
	const continues = ended !== undefined && isRelapse(found, ended.incident, ended.atMs);
	const incident = continues ? { ...found, Since: ended.incident.Since } : found;
	return { incident, note: incidentNote(incident) };
}

function isRelapse(found: Incident, ended: Incident, endedMs: number): boolean {
	return (
		ended.State === found.State &&
		ended.Cause === found.Cause &&
		isDeepStrictEqual(ended.Ejected, found.Ejected) &&
		Date.parse(found.Since) - endedMs <= relapseMs[found.State]
	);
}

/**
 * Returns the write that updates a recorded incident, if one is due. A change to the text alone causes no write,
 * because its figures may change constantly.
 */
function revise(before: Incident, found: Incident, track: Track, nowMs: number) {
	if (before.EndedAt !== undefined) {
		const endedMs = Date.parse(before.EndedAt);
		if (!isRelapse(found, before, endedMs)) return close(before, track, "ended", endedMs);
		return { incident: { ...found, Since: before.Since }, note: "" };
	}

	if (found.State !== before.State) return { incident: found, note: incidentNote(found) };

	const isNews = found.Cause !== before.Cause || found.Ejected.some((name) => !before.Ejected.includes(name));
	if (!isNews && isDeepStrictEqual(found.Reporters, before.Reporters)) return undefined;
	if (nowMs - track.writtenMs < backoffMs(updateLimits, track.updates + 1)) return undefined;

	track.updates++;
	if (!isNews) return { incident: { ...before, Reporters: found.Reporters }, note: "" };

	const incident = { ...found, Since: before.Since };
	return { incident, note: incidentNote(incident) };
}

/**
 * Stores the end immediately, so that a restart cannot undo it. Users see it only after some time has passed without a
 * relapse.
 */
function end(incident: Incident, track: Track, exists: () => boolean, nowMs: number) {
	if (track.differsSinceMs === undefined) return undefined;
	if (incident.EndedAt === undefined)
		return { incident: { ...incident, EndedAt: new Date(track.differsSinceMs).toISOString() }, note: "" };

	const atMs = Date.parse(incident.EndedAt);
	if (nowMs - atMs < backoffMs(endLimits, track.ends + 1)) return undefined;

	return close(incident, track, exists() ? "ended" : "removed", atMs);
}

function close(incident: Incident, track: Track, Kind: "ended" | "removed", atMs: number) {
	track.ends++;
	track.ended = { incident, atMs };

	const End = { Kind, Time: new Date(atMs).toISOString() };
	return { incident: undefined, note: incidentNote({ ...incident, End }) };
}
