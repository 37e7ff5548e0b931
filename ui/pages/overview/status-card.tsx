import { staleness } from "../../api/live.ts";
import { headline, liveServers, liveStatus, lostServers, routes, services, status } from "../../api/situation.ts";
import { Icon } from "../../components/icon.tsx";
import { Heading } from "../../components/page.tsx";
import { StateIcon } from "../../components/state.tsx";
import { formatAge, formatTime } from "../../components/time.tsx";
import type { State } from "../../health.ts";
import { linkTo } from "../../router.ts";
import type { LostServerInfo } from "../../situation.ts";
import { listNames, pluralize } from "../../words.ts";
import { ReplaceButton } from "../cluster/lost-servers.tsx";
import { serverRole } from "../cluster/servers.tsx";

/** The top of the Overview: the overall status, an explanation, and the servers. */
export function StatusCard() {
	const [first] = lostServers.value;
	const { state, text } = headline.value;
	const hasNoLeader = status.value?.Counts["no-leader"] !== undefined;

	return (
		<div class={`status-card current ${state}`}>
			<div class="words">
				<StateIcon state={state} isSilent />
				<Heading text={text} tab={`${text} · Overview`} />
				{hasNoLeader ? (
					<p>Nothing can be changed until the cluster has a leader. See below for the cause and the next steps.</p>
				) : first !== undefined && status.value !== undefined && staleness.value === undefined ? (
					<LossSummary first={first} />
				) : (
					<p>{explainState(state)}</p>
				)}
			</div>
			{liveServers.value.failure === undefined && staleness.value === undefined && <ServerTiles />}
		</div>
	);
}

function explainState(state: State): string {
	if (status.value === undefined)
		return `Failed to read the status: ${(staleness.value ?? liveStatus.value.failure)?.message}`;
	if (state === "none") return "The agent could not read everything, so problems may be missing.";

	const toleranceSentence = describeTolerance(liveServers.value.value?.FailureTolerance);
	if (state !== "passing") return `The causes are listed below, worst first. ${toleranceSentence}`;
	if (services.value.length === 0) return `No services are registered yet. ${toleranceSentence}`;

	const routeCount = routes.value.length === 0 ? "" : ` and ${pluralize(routes.value.length, "route")}`;
	return `No failures in ${pluralize(services.value.length, "service")}${routeCount}. ${toleranceSentence}`;
}

function describeTolerance(tolerance: number | undefined): string {
	if (tolerance === undefined) return "";
	return tolerance === 0
		? "The cluster stops if a server fails."
		: `${pluralize(tolerance, "server")} can fail safely.`;
}

/** Summarizes all lost servers. The time and the buttons refer to the first of them. */
function LossSummary({ first: { name, sinceMs } }: { readonly first: LostServerInfo }) {
	const instances = lostServers.value.reduce((sum, server) => sum + server.instances, 0);
	const pronoun = lostServers.value.length === 1 ? "it" : "them";

	return (
		<>
			<p>
				<b>{listNames(lostServers.value.map((server) => server.name))}</b> stopped responding
				{sinceMs > 0 && ` ${formatAge(sinceMs)} ago`}
				{instances > 0 && `, with ${pluralize(instances, "instance")} on ${pronoun}`}. The cluster still works
				{liveServers.value.value?.FailureTolerance === 0 && (
					<>
						, but <b>it stops if another server fails</b>
					</>
				)}
				. Restart or replace {pronoun}.
			</p>
			<div class="actions">
				<a class="button primary" href={linkTo("nodes", name)}>
					Open {name}
				</a>
				<ReplaceButton name={name} />
			</div>
		</>
	);
}

function ServerTiles() {
	const present = Object.values(liveServers.value.value?.Servers ?? {})
		.filter(({ Name }) => !lostServers.value.some(({ name }) => name === Name))
		.map(
			(server) =>
				({ name: server.Name, text: serverRole(server), state: server.Healthy ? "passing" : "warning" }) as const,
		);
	const lost = lostServers.value.map(
		({ name, sinceMs }) => ({ name, text: `Lost at ${formatTime(sinceMs)}`, state: "critical" }) as const,
	);

	return (
		<ul class="servers" aria-label="Servers">
			{[...present, ...lost]
				.sort((a, b) => (a.name < b.name ? -1 : 1))
				.map(({ name, text, state }) => (
					<li key={name} class={state}>
						<a href={linkTo("nodes", name)} title={name}>
							<Icon name={state === "critical" ? "lost" : "nodes"} />
							<b class="tail">
								<bdi dir="ltr">{name}</bdi>
							</b>
							<span>
								<StateIcon state={state} />
								{text}
							</span>
						</a>
					</li>
				))}
		</ul>
	);
}
