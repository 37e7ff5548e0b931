import { describeDuration } from "../../../lib/duration.ts";
import type { TimelineEntry } from "../../../protocol/api/index.ts";
import { type IncidentEvent, parseIncidentKey, parseIncidentNote } from "../../../protocol/routes/incidents.ts";
import { StateText } from "../../components/state.tsx";
import { Name } from "../../components/table.tsx";
import { formatExactTime, formatTime } from "../../components/time.tsx";
import { linkTo } from "../../router.ts";

export interface IncidentChange extends IncidentEvent {
	readonly Address: string;
	readonly Project?: string;
}

/**
 * Returns the incident that a timeline entry records, or undefined if it records none. An incident is a period in which
 * a route is down or has an ejected instance. The entry's key identifies the route, and its note describes the start,
 * change or end of the incident.
 */
export function parseIncident({ Key = "", Note = "" }: TimelineEntry): IncidentChange | undefined {
	const route = parseIncidentKey(Key);
	const event = route && parseIncidentNote(Note);
	return route && event && { ...route, ...event };
}

/**
 * Returns the state to show. An incident that ended because its route was removed has not recovered, so it gets `none`.
 */
function incidentState({ State, End }: IncidentChange) {
	if (End !== undefined) return End.Kind === "ended" ? "passing" : "none";
	return State === "down" ? "critical" : "warning";
}

function describeIncident({ State, Since, HasBreaks, ChangedAt, End }: IncidentChange): string {
	const breaks = HasBreaks ? " on and off" : "";
	if (End === undefined && ChangedAt !== undefined)
		return `Still ${State}${breaks}, new cause at ${formatTime(ChangedAt)}`;
	if (End === undefined) return `${State === "down" ? "Down" : "Degraded"}${breaks} since ${formatTime(Since)}`;

	const duration = describeDuration(Date.parse(End.Time) - Date.parse(Since));
	return `${End.Kind === "removed" ? "Removed" : "Recovered"} at ${formatTime(End.Time)}, was ${State}${breaks} for ${duration}`;
}

export function IncidentRoute({ incident }: { readonly incident: IncidentChange }) {
	const { Address, Project = "-" } = incident;
	const href = `${linkTo("routes")}?filter=${encodeURIComponent(Address)}`;
	// `-` stands for a route that belongs to no project.
	const kind = Project === "-" ? "route" : `route in ${Project}`;
	return <Name state={incidentState(incident)} text={Address} kind={kind} href={href} />;
}

export function IncidentSummary({ incident }: { readonly incident: IncidentChange }) {
	return (
		<>
			<StateText state={incidentState(incident)} text={describeIncident(incident)} />
			{incident.End === undefined && (
				<span class="why" title={incident.Text}>
					<b>{incident.Text}</b>
				</span>
			)}
		</>
	);
}

export function IncidentDetails({ incident: { Since, ChangedAt, End, Text } }: { readonly incident: IncidentChange }) {
	return (
		<>
			<p>
				From {formatExactTime(Since)} {End && `until ${formatExactTime(End.Time)}`}
				{ChangedAt && `, with this cause since ${formatExactTime(ChangedAt)}`}
			</p>
			<pre>{Text}</pre>
		</>
	);
}
