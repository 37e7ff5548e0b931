import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { describeFileUses, findFileUses } from "../../../protocol/api/file-uses.ts";
import type { Tool } from "../../../protocol/api/index.ts";
import { type BriefEntry, useFullChecks } from "../../api/catalog.ts";
import { fetchJson } from "../../api/request.ts";
import { ejectionOf, lostServers } from "../../api/situation.ts";
import { usePolled } from "../../api/tools.ts";
import { Outputs, worstFirst } from "../../components/checks.tsx";
import { CopyButton } from "../../components/copy.tsx";
import { applyFilter, currentFilter, FilterBar } from "../../components/filter.tsx";
import { List } from "../../components/list.tsx";
import { Section } from "../../components/page.tsx";
import { InstanceActions } from "../../components/service-actions.tsx";
import { Name } from "../../components/table.tsx";
import { JsonButton } from "../../components/text-dialog.tsx";
import { formatAge } from "../../components/time.tsx";
import {
	Bars,
	CurrentState,
	Legend,
	loadedChanges,
	spansOfInstance,
	TimeAxis,
	TimeChoice,
	useTimelineHistory,
} from "../../components/timeline-bars.tsx";
import { severity } from "../../health.ts";
import { linkTo } from "../../router.ts";
import type { Span } from "../../spans.ts";
import { capitalize } from "../../words.ts";
import { DashboardLink } from "../dashboard-link.tsx";
import { countPassing } from "./count-passing.ts";
import { buildLostRows, type InstanceRow, instanceAddress, toInstanceRow } from "./instance-rows.ts";

/** Maximum number of unhealthy instances that start expanded. */
const expandedMax = 3;
/** A service with more instances than this gets a filter bar. */
const unfilteredMax = 8;

interface InstancesProps {
	readonly service: string;
	readonly instances: readonly BriefEntry[];
	/** The key of an instance that starts expanded, or an empty string. */
	readonly opened: string;
}

/** Lists the instances of a service, worst first. Expanding a row shows the check output and the actions. */
export function Instances({ service, instances, opened }: InstancesProps) {
	// A server's instances can be back before it leaves the list of lost servers.
	const servers = lostServers.value.filter(
		({ name, services }) => services.includes(service) && !instances.some(({ Node }) => Node.Node === name),
	);
	const all = [...instances.map(toInstanceRow), ...servers.flatMap((server) => buildLostRows(server, loadedChanges()))];
	const matching = applyFilter(all, currentFilter());

	// Show the filter bar for a long list, and whenever a filter hides rows, because the global search links here with a
	// filter in the URL. Once shown, the bar stays, so that it does not vanish while the user is clearing it.
	const showsFilterBar = useRef(false);
	showsFilterBar.current ||= instances.length > unfilteredMax || matching.length < all.length;

	const open = useSignal<ReadonlySet<string>>(initiallyOpen(matching, opened));
	useTimelineHistory(
		"service",
		service,
		instances.map(({ Node, Service: { ID, CreateIndex }, Checks }) => ({
			node: Node.Node,
			ID,
			CreateIndex,
			checks: Checks,
		})),
	);

	const hasWeights = instances.some((entry) => weightOf(entry) !== 1);
	const weightColumn = {
		label: "Weight",
		width: 64,
		class: "end",
		cell: ({ entry }: InstanceRow) => entry && weightOf(entry),
	};

	useEffect(() => {
		if (opened === "") return;
		const row = document.querySelector<HTMLElement>(`[data-key=${CSS.escape(opened)}] [data-row]`);
		row?.scrollIntoView({ block: "center" });
		row?.focus({ preventScroll: true });
	}, [opened]);

	return (
		<Section
			title="Instances"
			actions={
				<div class="actions">
					{showsFilterBar.current && <FilterBar label="Filter by instance, address, node or metadata" rows={all} />}
					<TimeChoice />
				</div>
			}
		>
			<List
				label={`Instances of ${service}`}
				class="compact"
				rows={all}
				rowKey={({ key }) => key}
				rowName={({ name }) => name}
				open={open}
				details={({ entry, node }) =>
					entry === undefined ? (
						<p class="check quiet">It will return when {node} restarts.</p>
					) : (
						<Details entry={entry} />
					)
				}
				columns={[
					{
						label: "Instance",
						width: "17%",
						cell: ({ name, state }) => <Name text={name} state={state} />,
					},
					{ label: "Node", width: "8.5%", cell: ({ node }) => <a href={linkTo("nodes", node)}>{node}</a> },
					{
						label: "Address",
						width: 156,
						class: "quiet",
						cell: ({ address }) => <code title={address}>{address}</code>,
					},
					...(hasWeights ? [weightColumn] : []),
					{
						label: "History",
						head: <TimeAxis />,
						width: 253,
						class: "beside",
						cell: (row) => <Bars spans={rowSpans(row)} />,
					},
					{ label: "State", class: "below apart quiet", cell: (row) => <InstanceState row={row} /> },
				]}
			>
				<Legend />
			</List>
		</Section>
	);
}

/** Returns the history of an instance. For an instance on a lost server, the time since the loss is shown as down. */
function rowSpans({ entry, node, id }: InstanceRow): readonly Span[] {
	const spans = spansOfInstance(entry?.Service.Service ?? "", node, id);
	const last = spans.at(-1);
	if (entry !== undefined || last === undefined) return spans;

	// The history may not reach back to the loss.
	return [...spans.slice(0, -1), { ...last, state: "critical", reason: `lost with ${node}` }];
}

function InstanceState({ row }: { readonly row: InstanceRow }) {
	const { state, entry, server, node, id } = row;
	if (server === undefined)
		return (
			<CurrentState state={state} checks={entry?.Checks ?? []} spans={rowSpans(row)} ejection={ejectionOf(node, id)} />
		);
	return (
		<span class="why">
			<b>Lost with {server.name}</b> {formatAge(server.sinceMs)} ago
		</span>
	);
}

/**
 * Returns the keys of the rows that start expanded: the one in the URL, or else the first few with a failure or
 * warning.
 */
function initiallyOpen(rows: readonly InstanceRow[], opened: string): ReadonlySet<string> {
	if (opened !== "") return new Set([opened]);
	const unhealthy = rows.filter(({ state, entry }) => entry !== undefined && severity[state] <= severity.warning);
	return new Set(unhealthy.slice(0, expandedMax).map(({ key }) => key));
}

/** Returns the weight that applies now, which can differ during a warning. */
function weightOf({ Service: { Weights }, Checks }: BriefEntry): number {
	return (Checks.some(({ Status }) => Status === "warning") ? Weights?.Warning : Weights?.Passing) ?? 1;
}

/** Polls the tools, which announce their files. The list is empty while it cannot be read. */
function useTools(): readonly Tool[] {
	const { value = [], failure } = usePolled((signal) => fetchJson<readonly Tool[]>("v1/disco/tools", signal));
	return failure === undefined ? value : [];
}

function Details({ entry }: { readonly entry: BriefEntry }) {
	const tools = useTools();
	const { Node: node, Service: service } = entry;
	const checks = worstFirst(useFullChecks(node.Node, service.ID, entry.Checks));
	const instanceChecks = checks.filter(({ ServiceID: id }) => id !== "");
	const failing = checks.filter(({ Status: status }) => status !== "passing");
	const address = instanceAddress(entry);
	const notes = [ejectionOf(node.Node, service.ID) ?? [], describeFileUses(findFileUses(tools, entry))].flat();

	return (
		<div class="check">
			<Outputs checks={failing.length > 0 ? failing : instanceChecks} />
			{notes.map((text) => (
				<p key={text}>{capitalize(text)}.</p>
			))}
			<div class="actions">
				<p>
					<code>{service.ID}</code> on <a href={linkTo("nodes", node.Node)}>{node.Node}</a> passes{" "}
					{countPassing(checks)}, and has weight {weightOf(entry)}. <code class="narrow">{address}</code>
					<CopyButton text={address} label="Copy the address" />
				</p>
				<DashboardLink
					kind="instance"
					Service={{ Name: service.Service, Meta: service.Meta }}
					Node={{ Name: node.Node, Meta: node.Meta }}
				/>
				<InstanceActions instance={entry}>
					<JsonButton isSmall name={service.ID} value={{ ...service, Checks: instanceChecks }} />
				</InstanceActions>
			</div>
		</div>
	);
}
