import { headline, liveServers, lostServers, routes, status } from "../api/situation.ts";
import { StateIcon } from "../components/state.tsx";
import { formatAge } from "../components/time.tsx";
import { currentPage, linkTo } from "../router.ts";
import { listNames } from "../words.ts";

/**
 * A banner above every page that lists the machines that have stopped responding. The Overview has no banner, because
 * its status card shows them.
 */
export function Alarm() {
	const [first, second] = lostServers.value;
	const hasFailedAgents = (status.value?.Overview?.Agents.Failed.length ?? 0) > 0;

	// If there are routes, the headline names all lost machines and their sites, even while there is no leader.
	const usesHeadline = status.value !== undefined && routes.value.length > 0;
	const hasLoss = first !== undefined || (usesHeadline && hasFailedAgents);
	if (!hasLoss || ["", "overview"].includes(currentPage.value.section)) return null;

	const names = listNames(lostServers.value.map(({ name }) => name));
	const serversText = second === undefined ? `Server ${names} is lost` : `Servers ${names} are lost`;
	return (
		<div class="alarm critical current" role="status">
			<StateIcon state="critical" isSilent />
			<span>
				<b>{usesHeadline ? headline.value.text : serversText}.</b>{" "}
				<span class="wide">
					{first &&
						!second &&
						first.sinceMs > 0 &&
						`${usesHeadline ? first.name : "It"} stopped responding ${formatAge(first.sinceMs)} ago. `}
					{liveServers.value.value?.FailureTolerance === 0 && "The cluster cannot lose another server."}
				</span>
			</span>
			<a href={linkTo("overview")}>See what to do</a>
		</div>
	);
}
