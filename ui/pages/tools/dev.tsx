import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { DevStatus, ProxyStatus } from "../../api/dev.ts";
import { pause } from "../../api/live.ts";
import { fetchJson } from "../../api/request.ts";
import { Section } from "../../components/page.tsx";
import { Badge } from "../../components/state.tsx";
import { Time } from "../../components/time.tsx";

const eventsShownMax = 50;
const pollMs = 1_000;

/** Shows the state of `disco dev`: HAProxy, its rendered configuration, and recent events. */
export function Dev() {
	const status = useSignal<DevStatus | undefined>(undefined);
	useEffect(() => {
		const controller = new AbortController();
		void poll(controller.signal, (value) => {
			status.value = value;
		});
		return () => controller.abort();
	}, [status]);

	if (status.value === undefined) return null;
	const { Proxy: proxy, Events: events } = status.value;
	const latest = events.slice(-eventsShownMax).toReversed();

	return (
		<>
			{proxy !== null && <ProxySection {...proxy} />}
			<Section title="Recent events">
				<ol class="box entries">
					{latest.map(({ Time: time, Text: text }, position) => (
						<li key={`${time} ${latest.length - position} ${text}`}>
							<span>{text}</span>
							<Time at={time} />
						</li>
					))}
				</ol>
			</Section>
		</>
	);
}

function ProxySection(proxy: ProxyStatus) {
	const url = proxy.Address.startsWith("http") ? proxy.Address : `http://${proxy.Address}/`;
	return (
		<Section title="HAProxy">
			<p class="actions">
				<ProxyBadge {...proxy} />{" "}
				{proxy.Running && /^http:\/\/[\w.:[\]-]+\/?$/.test(url) && (
					<a href={url} rel="noreferrer">
						{url}
					</a>
				)}{" "}
				<span class="quiet">{proxy.Version}</span>
			</p>
			{proxy.Problem !== "" && <p>{proxy.Problem}</p>}
			<h3>{proxy.File || "Configuration"}</h3>
			<pre>{proxy.Config || "Not rendered yet"}</pre>
		</Section>
	);
}

function ProxyBadge({ Running: isRunning, Installed: isInstalled }: ProxyStatus) {
	if (isRunning) return <Badge state="passing" text="Running" />;
	return isInstalled ? <Badge state="critical" text="Not running" /> : <Badge state="warning" text="Not installed" />;
}

async function poll(signal: AbortSignal, show: (status: DevStatus) => void): Promise<void> {
	while (!signal.aborted) {
		try {
			if (!document.hidden) show((await fetchJson<DevStatus>("v1/disco/dev", signal)).value);
		} catch {
			// The sidebar already shows that the agent is unreachable.
		}
		await pause(pollMs);
	}
}
