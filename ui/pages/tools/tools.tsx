import { useSignal } from "@preact/signals";
import type { Tool, ToolFile } from "../../../protocol/api/index.ts";
import { fetchJson } from "../../api/request.ts";
import { usePolled } from "../../api/tools.ts";
import { Command } from "../../components/copy.tsx";
import { Empty, Loaded, Title } from "../../components/page.tsx";
import { Badge, StateText } from "../../components/state.tsx";
import { Name, Table } from "../../components/table.tsx";
import { showText } from "../../components/text-dialog.tsx";
import { formatTime, Time } from "../../components/time.tsx";
import type { State } from "../../health.ts";
import { settings } from "../../settings.ts";
import { Dev } from "./dev.tsx";

const exampleCommand = "disco-template -template web.ctmpl:web.conf";

/** Maps the state of a file that a tool renders to a health state and a label. */
const fileStates: Readonly<Record<ToolFile["State"], readonly [State, string]>> = {
	rendered: ["passing", "Up to date"],
	waiting: ["warning", "Waiting"],
	stale: ["warning", "Stale"],
	failed: ["critical", "Failed"],
};
const unknownState: readonly [State, string] = ["warning", "Unknown"];

/** Shows whether the files that disco's tools write are up to date. */
export function ToolsPage() {
	const live = usePolled((ended) => fetchJson<readonly Tool[]>("v1/disco/tools", ended));
	return (
		<>
			<Title text="Tools" about="These programs turn services and keys into files, settings and routes." />
			<Loaded live={live}>
				{(tools) =>
					tools.length > 0 ? (
						<Tools tools={tools} />
					) : (
						<Empty>
							No tools are running. disco-template, disco-registrator and disco-env appear here when they use an agent
							in this datacenter: <Command text={exampleCommand} />
						</Empty>
					)
				}
			</Loaded>
			{settings.dev && <Dev />}
		</>
	);
}

/** Maximum number of tools that start expanded. */
const expandedMax = 5;

/** Lists the tools, those with a problem first. */
function Tools({ tools }: { readonly tools: readonly Tool[] }) {
	const rows = tools.toSorted((a, b) => Number(isHealthy(a)) - Number(isHealthy(b)));
	const open = useSignal<ReadonlySet<string>>(
		new Set(
			rows
				.filter(({ Files, Problems = [] }) => Files.length + Problems.length > 0)
				.slice(0, expandedMax)
				.map(toolKey),
		),
	);

	return (
		<Table
			label="Tools"
			rows={rows}
			rowKey={toolKey}
			rowName={(tool) => `${tool.Name} on ${tool.Host}`}
			open={open}
			details={(tool) => <ToolDetails tool={tool} />}
			columns={[
				{
					label: "Tool",
					width: "33%",
					cell: (tool) => (
						<Name text={tool.Name} kind={`on ${tool.Host}`} state={isHealthy(tool) ? "passing" : "warning"} />
					),
				},
				{
					label: "State",
					width: 112,
					class: "beside",
					cell: ({ Ready }) => <StateText state={Ready ? "passing" : "warning"} text={Ready ? "Ready" : "Not ready"} />,
				},
				{
					label: "Summary",
					class: "below quiet",
					cell: ({ Summary, Host }) => (
						<span title={Summary}>
							<span class="narrow">On {Host}: </span>
							{Summary}
						</span>
					),
				},
				{ label: "Running", width: 88, class: "end", cell: ({ StartedAt }) => <Time at={StartedAt} isAge /> },
			]}
		/>
	);
}

function isHealthy({ Ready: isReady, Files: files, Problems: problems = [] }: Tool): boolean {
	return isReady && problems.length === 0 && files.every(({ State: state }) => state === "rendered");
}

function toolKey({ Name, Host, ID }: Tool): string {
	return `${Name}-${Host}-${ID}`;
}

/** The details of a tool: its problems, the files that it writes, and the agent that it uses. */
function ToolDetails({ tool }: { readonly tool: Tool }) {
	const { Name: name, Host: host, ID: id, Node: node, Files: files, Problems: problems = [] } = tool;
	return (
		<div class="check">
			{problems.map(({ Code, Text, Advice }) => (
				<p key={`${Code} ${Text}`}>
					<code>{Code}</code> {Text}. {Advice && `What to do: ${Advice}`}
				</p>
			))}
			{files.length > 0 && (
				<ul class="box entries" aria-label={`Files of ${name} on ${host}, process ${id}`}>
					{files.map((file) => (
						<FileRow key={`${file.Name} ${file.Destination}`} file={file} />
					))}
				</ul>
			)}
			<p class="quiet">
				Process {id} on {host} uses the agent on {node}.
			</p>
		</div>
	);
}

function FileRow({ file }: { readonly file: ToolFile }) {
	const { Name: name, Destination: destination, ChangedAt: changedAt, Cause: cause, Diff: diff } = file;
	const isHeldBack = file.State === "rendered" && file.IsHeldBack;
	const [state, text] = file.IsUnknown ? unknownState : fileStates[isHeldBack ? "waiting" : file.State];
	const sentences = [
		file.Error,
		isHeldBack && "-wait delays a change",
		...file.WaitsFor.map((missing) => `Waiting for ${missing}`),
		changedAt && `Changed at ${formatTime(changedAt)}${cause && ` because of ${cause}`}`,
		destination && `Rendered from ${name}`,
	];

	return (
		<li>
			<code>{destination || name}</code>
			<span class="quiet">{sentences.filter(Boolean).join(". ")}</span>
			{diff !== "" && (
				<button
					type="button"
					class="plain small"
					onClick={() => showText(`Last change to ${destination || name}`, diff)}
				>
					Show the change
				</button>
			)}
			<Badge state={state} text={text} />
		</li>
	);
}
