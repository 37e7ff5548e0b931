import type { TimelineEntry } from "../../../../lib/api/index.ts";
import { duration } from "../../../../lib/api/verdict/duration.ts";
import { type IncidentEvent, parseIncidentNote, routeOfIncidentKey } from "../../../../lib/routes/incidents.ts";
import { Ink } from "../../components/state.tsx";
import { Name } from "../../components/table.tsx";
import { clock, exactTime } from "../../components/time.tsx";
import { linkTo } from "../../router.ts";

export interface IncidentChange extends IncidentEvent {
	readonly Address: string;
	readonly Project?: string;
}

/** Returns the start, change or end of an outage or ejection, if the entry records one. */
export function incidentOf({ Key = "", Note = "" }: TimelineEntry): IncidentChange | undefined {
	const route = routeOfIncidentKey(Key);
	const event = route && parseIncidentNote(Note);
	return route && event && { ...route, ...event };
}

function stateOf({ State, End }: IncidentChange) {
	if (End !== undefined) return End.Kind === "ended" ? "passing" : "none";
	return State === "down" ? "critical" : "warning";
}

function headlineOf({ State, Since, End }: IncidentChange): string {
	if (End === undefined) return `${State === "down" ? "Down" : "Degraded"} since ${clock(Since)}`;

	const lasted = duration(Date.parse(End.Time) - Date.parse(Since));
	return `${End.Kind === "removed" ? "Removed" : "Recovered"} at ${clock(End.Time)}, was ${State} for ${lasted}`;
}

export function IncidentRoute({ incident }: { readonly incident: IncidentChange }) {
	const { Address, Project = "-" } = incident;
	const href = `${linkTo("routes")}?filter=${encodeURIComponent(Address)}`;
	const kind = Project === "-" ? "route" : `route in ${Project}`;
	return <Name state={stateOf(incident)} text={Address} kind={kind} href={href} />;
}

export function IncidentSummary({ incident }: { readonly incident: IncidentChange }) {
	return (
		<>
			<Ink state={stateOf(incident)} text={headlineOf(incident)} />
			{incident.End === undefined && (
				<span class="why" title={incident.Text}>
					<b>{incident.Text}</b>
				</span>
			)}
		</>
	);
}

export function IncidentDetails({ incident: { Since, End, Text } }: { readonly incident: IncidentChange }) {
	return (
		<>
			<p>
				From {exactTime(Since)} {End && `until ${exactTime(End.Time)}`}
			</p>
			<pre>{Text}</pre>
		</>
	);
}
