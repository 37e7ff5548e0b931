import type { AutopilotState } from "../../../../lib/api/index.ts";
import { type Cluster, readCluster, type Unknown } from "../../api/cluster.ts";
import { useLive } from "../../api/live.ts";
import { CopyButton } from "../../parts/copy.tsx";
import { Loaded, Title } from "../../parts/page.tsx";
import { Badge } from "../../parts/state.tsx";
import { linkTo, place } from "../../router.ts";
import { settings } from "../../settings.ts";
import { GossipKeys } from "./gossip-keys.tsx";
import { LostServers } from "./lost-servers.tsx";
import { Members } from "./members.tsx";
import { Servers } from "./servers.tsx";
import { advice, toleranceText } from "./tolerance.ts";

const joinCommand = "disco agent -server -data-dir=/var/lib/disco -retry-join=ADDRESS";

/** Who is the leader, and can we lose a server? */
export function ClusterSection() {
	const live = useLive(readCluster).value;
	const servers = live.value?.servers;
	return (
		<>
			<Title text="Cluster">{servers !== undefined && "Leader" in servers && <Verdict state={servers} />}</Title>
			<Loaded live={live}>{(cluster) => <Details {...cluster} />}</Loaded>
		</>
	);
}

function Verdict({ state }: { readonly state: AutopilotState }) {
	const leader = state.Servers[state.Leader];
	return (
		<>
			<Badge state={leader === undefined ? "critical" : "passing"} text={`Leader: ${leader?.Name ?? "none"}`} />
			<Badge state={state.FailureTolerance === 0 ? "warning" : "passing"} text={toleranceText(state)} />
		</>
	);
}

function Details({ servers, members, datacenters }: Cluster) {
	const isHere = place.value.datacenter === settings.datacenter;
	return (
		<>
			{"Leader" in servers ? (
				<>
					<p>
						{advice(servers)} {servers.Voters.length === 1 && <JoinCommand />}
					</p>
					<LostServers servers={servers.LostServers ?? []} />
					<Servers state={servers} />
				</>
			) : (
				<NoServers {...servers} />
			)}
			{/* An agent knows the members and keys of its own datacenter only. */}
			{isHere && <Members members={members} />}
			{isHere && <GossipKeys />}
			{datacenters.length > 1 && <Datacenters names={datacenters} />}
		</>
	);
}

function JoinCommand() {
	return (
		<>
			Run this on both, with the address of this server: <code>{joinCommand}</code>{" "}
			<CopyButton text={joinCommand} label="Copy the command" />
		</>
	);
}

function NoServers({ status, reason }: Unknown) {
	return (
		<div class="notice critical" role="alert">
			<p>{reason}</p>
			{status !== 403 && (
				<p>
					Without a leader, nothing can be changed. More than half of the servers must be alive: start the failed ones
					below again.
				</p>
			)}
		</div>
	);
}

function Datacenters({ names }: { readonly names: readonly string[] }) {
	return (
		<section aria-labelledby="datacenters">
			<h2 id="datacenters">Datacenters</h2>
			<ul>
				{names.map((name) => (
					<li key={name}>
						<a href={linkTo("cluster", [], name)} aria-current={name === place.value.datacenter ? "true" : undefined}>
							{name}
						</a>
					</li>
				))}
			</ul>
		</section>
	);
}
