import { useSignal } from "@preact/signals";
import type { Problem } from "../../../protocol/api/index.ts";
import { isCrashCode } from "../../../protocol/api/tools.ts";
import { selectShownProblems } from "../../../status/conclusions.ts";
import { problems, services, status } from "../../api/situation.ts";
import { withShortDefaultReason } from "../../cause.ts";
import { Section } from "../../components/page.tsx";
import { Reason, StateText } from "../../components/state.tsx";
import { Name, Table } from "../../components/table.tsx";
import { formatAge, formatTime, Time, withDrainTime } from "../../components/time.tsx";
import { type State, severity } from "../../health.ts";
import { linkTo } from "../../router.ts";
import { stateOfProblem } from "../../situation.ts";
import { capitalize } from "../../words.ts";

const rowsMax = 20;

interface Row {
	readonly key: string;
	readonly problem: Problem;
	readonly state: State;
	readonly health: string;
	readonly reason: string | undefined;
}

/**
 * Lists the problems that the agent reports, worst first. Problems that only add detail to another one are left out,
 * unless there are no others.
 */
export function Attention() {
	const open = useSignal<ReadonlySet<string>>(new Set());
	const all = problems.value;
	const mainProblems = selectShownProblems(all);
	if (mainProblems.length === 0) return null;

	// The agent limits how many problems it lists, but counts all of them. If a count exceeds the listed number, some are
	// missing.
	const counts = status.value?.Counts ?? {};
	const isTruncated = mainProblems.some(
		({ Code }) => (counts[Code] ?? 0) > all.filter((each) => each.Code === Code).length,
	);

	return (
		<Section title="Needs attention">
			<Table
				label="Problems, worst first"
				class="current"
				rows={mainProblems.slice(0, rowsMax).map(toRow)}
				rowKey={({ key }) => key}
				rowName={({ problem }) => `${problem.Code} of ${problem.Subject.Name}`}
				open={open}
				details={({ problem }) => <Details problem={problem} />}
				columns={[
					{
						label: "Name",
						width: "25%",
						cell: ({ state, problem: { Code, Subject } }) => (
							<Name
								text={Subject.Name || "No address"}
								state={state}
								kind={isCrashCode(Code) ? "container" : Subject.Kind}
								href={linkToSubject(Subject)}
							/>
						),
					},
					{
						label: "State",
						width: 168,
						class: "beside",
						cell: ({ state, health }) => <StateText state={state} text={health} />,
					},
					{
						label: "Cause",
						class: "below",
						cell: ({ state, reason, problem: { Text } }) =>
							reason ? (
								<Reason state={state} text={reason} />
							) : (
								<span class="why" title={Text}>
									{withShortDefaultReason(Text)}
								</span>
							),
					},
					{
						label: "Changed",
						width: mainProblems.some(({ Since }) => formatTime(Since).includes(" ")) ? 184 : 136,
						class: "after end",
						cell: ({ problem }) => (
							<>
								<Time at={problem.Since} /> <span class="quiet wide">({formatAge(problem.Since)})</span>
							</>
						),
					},
				]}
			>
				{(isTruncated || mainProblems.length > rowsMax) && (
					<p class="foot">
						There are more problems:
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

function toRow(problem: Problem, at: number, all: readonly Problem[]): Row {
	const { Code, Subject, Instances, IsHanging } = problem;
	// Prefer the reason from the service list. It has the check's full output, from which the page can extract the
	// message.
	const service =
		Subject.Kind === "service" && Instances ? services.value.find(({ name }) => name === Subject.Name) : undefined;
	// Several problems may have the same code and subject, so they are numbered to make the row keys unique.
	const earlierDuplicates = all
		.slice(0, at)
		.filter((other) => other.Code === Code && other.Subject.Name === Subject.Name);

	// A failing route can make the service worse than its own problem.
	const state = stateOfProblem(problem);
	return {
		key: `${Code} ${Subject.Name} ${earlierDuplicates.length}`,
		problem: { ...problem, Since: service?.faultSince ?? problem.Since },
		state: service !== undefined && severity[service.state] < severity[state] ? service.state : state,
		health: service?.health ?? (IsHanging ? "Hangs" : capitalize(Code.replaceAll("-", " "))),
		reason: service?.reason || problem.Reason,
	};
}

function Details({ problem: { Code, Text, Advice } }: { readonly problem: Problem }) {
	return (
		<div class="check">
			<p>
				<code>{Code}</code> {withShortDefaultReason(withDrainTime(Text))}
			</p>
			{Advice && <pre>{Advice}</pre>}
		</div>
	);
}

function linkToSubject({ Kind, Name: name }: Problem["Subject"]): string {
	if (Kind === "route") return `${linkTo("routes")}?filter=${encodeURIComponent(name)}`;
	if (Kind === "service" || Kind === "node") return linkTo(`${Kind}s`, name);
	return linkTo(Kind === "tool" ? "tools" : "cluster");
}
