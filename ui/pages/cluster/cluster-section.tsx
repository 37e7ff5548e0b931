import type { AutopilotState } from "../../../protocol/api/index.ts";
import { type Cluster, type ReadFailure, readCluster } from "../../api/cluster.ts";
import { useLive } from "../../api/live.ts";
import { lostServers } from "../../api/situation.ts";
import { Command } from "../../components/copy.tsx";
import { Loaded, PermissionDenied, Section, Title } from "../../components/page.tsx";
import { Badge } from "../../components/state.tsx";
import { currentPage, linkTo } from "../../router.ts";
import { settings } from "../../settings.ts";
import { GossipKeys } from "./gossip-keys.tsx";
import { LostServerCard } from "./lost-servers.tsx";
import { Members } from "./members.tsx";
import { Servers } from "./servers.tsx";
import { formatFailureTolerance, toleranceAdvice } from "./tolerance.ts";

const tokenCommand = "disco cluster token create -uses=2 server";
const joinCommand = "disco agent -server -data-dir=/var/lib/disco -retry-join=ADDRESS";

const devAgentText = "This development agent is the only server. It keeps its state in memory, and loses it on exit.";

const showsDevAgent = () => settings.inMemory && currentPage.value.datacenter === settings.datacenter;

/** Shows the leader, the servers and members, and how many servers can fail. */
export function ClusterSection() {
	const live = useLive(readCluster).value;
	// The servers are either autopilot's state, which has a `Leader` field, or the reason why it could not be read.
	const servers = live.value !== undefined && "Leader" in live.value.servers ? live.value.servers : undefined;

	return (
		<>
			<Title
				text="Cluster"
				badge={servers && <StatusBadges state={servers} />}
				about={servers && (showsDevAgent() ? devAgentText : toleranceAdvice(servers))}
			/>
			{lostServers.value.map((server) => (
				<LostServerCard key={server.name} server={server} />
			))}
			<Loaded live={live}>{(cluster) => <Details {...cluster} />}</Loaded>
		</>
	);
}

function StatusBadges({ state }: { readonly state: AutopilotState }) {
	const leader = state.Servers[state.Leader];
	return (
		<>
			<Badge state={leader === undefined ? "critical" : "passing"} text={`Leader: ${leader?.Name ?? "none"}`} />
			{!showsDevAgent() && (
				<Badge state={state.FailureTolerance === 0 ? "warning" : "passing"} text={formatFailureTolerance(state)} />
			)}
		</>
	);
}

function Details({ servers, members, datacenters }: Cluster) {
	const isLocalDatacenter = currentPage.value.datacenter === settings.datacenter;
	return (
		<>
			{"Leader" in servers ? (
				<Section title="Servers">
					<Servers state={servers} members={members} />
					{servers.Voters.length === 1 && !showsDevAgent() && (
						<p class="empty">
							{settings.acls && (
								<>
									To add two servers to a secure cluster, begin with <Command text={tokenCommand} />{" "}
								</>
							)}
							{settings.acls ? "In any other cluster" : "To add two servers"}, run this on each, with the address of
							this server: <Command text={joinCommand} />
						</p>
					)}
				</Section>
			) : (
				<ServersUnavailable {...servers} />
			)}
			{/* An agent knows the members and keys of its own datacenter only. */}
			{isLocalDatacenter && <Members members={members} />}
			{isLocalDatacenter && <GossipKeys />}
			{datacenters.length > 1 && <Datacenters names={datacenters} />}
		</>
	);
}

/** Explains why the servers could not be listed: the token lacks a permission, or the cluster has no leader. */
function ServersUnavailable({ status, reason }: ReadFailure) {
	if (status === 403) return <PermissionDenied message={reason} />;
	return (
		<p class="notice critical" role="alert">
			{reason}. Without a leader, nothing can be changed. More than half of the servers must be alive, so restart the
			failed ones below.
		</p>
	);
}

function Datacenters({ names }: { readonly names: readonly string[] }) {
	return (
		<Section title="Datacenters">
			<div class="actions">
				{names.map((name) => (
					<a
						key={name}
						class="button"
						href={linkTo("cluster", [], name)}
						aria-current={name === currentPage.value.datacenter ? "true" : undefined}
					>
						{name}
					</a>
				))}
			</div>
		</Section>
	);
}
