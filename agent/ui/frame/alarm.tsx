import { liveServers, lostServers } from "../api/situation.ts";
import { StateIcon } from "../components/state.tsx";
import { formatAge } from "../components/time.tsx";
import { currentPage, linkTo } from "../router.ts";
import { listNames } from "../words.ts";

/**
 * A banner above every page that lists the servers that have stopped responding. The Overview has no banner, because
 * its status card shows them.
 */
export function Alarm() {
	const [first, second] = lostServers.value;
	if (first === undefined || ["", "overview"].includes(currentPage.value.section)) return null;

	const names = listNames(lostServers.value.map(({ name }) => name));
	return (
		<div class="alarm critical" role="status">
			<StateIcon state="critical" isSilent />
			<span>
				<b>{second === undefined ? `Server ${names} is lost.` : `Servers ${names} are lost.`}</b>{" "}
				<span class="wide">
					{second === undefined && first.sinceMs > 0 && `It stopped responding ${formatAge(first.sinceMs)} ago. `}
					{liveServers.value.value?.FailureTolerance === 0 && "The cluster cannot lose another server."}
				</span>
			</span>
			<a href={linkTo("overview")}>See what to do</a>
		</div>
	);
}
