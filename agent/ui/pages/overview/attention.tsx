import { severity } from "../../../../lib/api/index.ts";
import { lost, routes, services } from "../../api/situation.ts";
import type { State } from "../../health.ts";
import { isProblem } from "../../parts/filter.tsx";
import { Section } from "../../parts/page.tsx";
import { Ink, Reason, stateWords } from "../../parts/state.tsx";
import { Name, Table } from "../../parts/table.tsx";
import { Time } from "../../parts/time.tsx";
import { linkTo } from "../../router.ts";
import { some } from "../../words.ts";
import type { NodeState } from "../nodes/node-states.ts";
import { healthOfRoute } from "../routes/traffic.ts";

const rowsMax = 20;

interface Problem {
	readonly name: string;
	readonly kind: "server" | "service" | "route" | "node";
	readonly state: State;
	readonly health: string;
	readonly reason: string;
	readonly changedAt?: number | undefined;
}

/** The problems of the datacenter, worst first. A problem that only follows from another one has no row. */
export function Attention({ nodes }: { readonly nodes: readonly NodeState[] }) {
	const problems = problemsOf(nodes);
	if (problems.length === 0) return null;
	return (
		<Section title="Needs attention">
			<Table
				label="Problems, worst first"
				rows={problems.slice(0, rowsMax)}
				keyOf={({ kind, name, reason }) => `${kind} ${name} ${kind === "route" && reason}`}
				columns={[
					{
						label: "Name",
						width: "25%",
						cell: (row) => <Name text={row.name} state={row.state} kind={row.kind} href={linkOf(row)} />,
					},
					{
						label: "State",
						width: 144,
						class: "beside",
						cell: ({ state, health }) => <Ink state={state} text={health} />,
					},
					{ label: "Cause", class: "below", cell: ({ state, reason }) => <Reason state={state} text={reason} /> },
					{ label: "Since", width: 88, class: "end", cell: ({ changedAt }) => <Time at={changedAt} isAge /> },
				]}
			>
				{problems.length > rowsMax && (
					<p class="foot">
						and {problems.length - rowsMax} more:
						{["services", "routes", "nodes"].map((section) => (
							<a key={section} href={`${linkTo(section)}?status=problem`}>
								{section}
							</a>
						))}
					</p>
				)}
			</Table>
		</Section>
	);
}

function linkOf({ kind, name }: Problem): string {
	if (kind === "route") return `${linkTo("routes")}?filter=${encodeURIComponent(name)}`;
	return linkTo(kind === "service" ? "services" : "nodes", name);
}

function problemsOf(nodes: readonly NodeState[]): readonly Problem[] {
	const onlyLost = new Set(
		services.value
			.filter(({ state, summary }) => state === "warning" && summary?.Reason === "")
			.map(({ name }) => name),
	);
	const all: readonly Problem[] = [
		...lost.value.map(({ name, address, sinceMs, services: own }): Problem => {
			const degraded = own.filter((each) => onlyLost.has(each));
			const reason = `No answer at ${address.replace(/:\d+$/, "")}${degraded.length > 0 ? `, which also degrades ${some(degraded)}` : ""}`;
			return { name, kind: "server", state: "critical", health: "Lost", reason, changedAt: sinceMs };
		}),
		...services.value
			.filter(({ name, state }) => isProblem(state) && !onlyLost.has(name))
			.map((service): Problem => ({ ...service, kind: "service" })),
		...routes.value
			.filter(({ followsService }) => !followsService)
			.map((row): Problem => ({ ...row, kind: "route", health: healthOfRoute(row.route) })),
		...nodes.map((node): Problem => ({ ...node, kind: "node", health: stateWords[node.state] })),
	];
	return all.filter(({ state }) => isProblem(state)).sort((a, b) => severity[a.state] - severity[b.state]);
}
