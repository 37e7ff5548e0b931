import type { LoggedRequest, RequestLog } from "../../../protocol/api/index.ts";
import { logNotices } from "../../../protocol/routes/log-notices.ts";
import { fetchJson } from "../../api/request.ts";
import { usePolled } from "../../api/tools.ts";
import { Time } from "../../components/time.tsx";
import { capitalize } from "../../words.ts";

const shownMax = 20;

/** Lists a route's most recent failed and refused requests across all balancers, newest first. */
export function FailedRequests({ route, service }: { readonly route: string; readonly service: string }) {
	const query = new URLSearchParams({ route, limit: String(shownMax) });
	const { value, failure } = usePolled((signal) => fetchJson<RequestLog>(`v1/disco/requests?${query}`, signal));

	// Filter by service as well, because routes in different projects may have the same address.
	const requests =
		value?.Requests.filter(({ Service }) => Service === service)
			.slice(-shownMax)
			.reverse() ?? [];
	const notices = failure ? [`Failed to read the log: ${failure.message}`] : value ? logNotices(value) : ["Loading"];

	return (
		<div class="failed-requests">
			<h2>Failed and refused requests</h2>
			{requests.length > 0 && (
				<ul aria-label="Failed and refused requests">
					{requests.map((request, at) => (
						<RequestRow key={`${at} ${request.Time}`} {...request} />
					))}
				</ul>
			)}
			{notices.map((notice) => (
				<p key={notice} class="quiet">
					{notice}
				</p>
			))}
			{requests.length + notices.length === 0 && <p class="quiet">None have been logged.</p>}
			{requests.length === shownMax && (
				<p class="quiet">
					Run <code>disco routes log</code> for older ones.
				</p>
			)}
		</div>
	);
}

function RequestRow({
	Time: time,
	Node: node,
	Client,
	Method,
	Host,
	Path,
	Status,
	DurationMs,
	Instance,
	Cause,
}: LoggedRequest) {
	return (
		<li>
			<Time at={time} />
			<b class={Status >= 400 && Status < 500 ? "ink warning" : "ink critical"}>{Status || "–"}</b>
			<code title={Host}>{Method === "" ? Host : `${Method} ${Path}`}</code>
			<span>{capitalize(Cause)}</span>
			<span class="quiet">{`${Client} → ${node}${Instance && ` → ${Instance}`}, ${DurationMs} ms`}</span>
		</li>
	);
}
