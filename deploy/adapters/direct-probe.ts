/** Probes an instance that has no route, in the way in which a balancer probes one that has. */
import { type ProbeRequest, Prober, sendProbe } from "../../balancer/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { InstanceProbe } from "../../protocol/api/index.ts";

/** Only the user's proxy knows the site's domain, and most applications accept this one. */
const origin = "http://localhost";
const timeoutMs = 10_000;
const noLink = { own: "", peers: "" };

export async function probeDirectly(address: string, port: number): Promise<InstanceProbe | undefined> {
	const headers = { host: "localhost", "user-agent": "disco-probe", accept: "*/*", "x-forwarded-for": "192.0.2.1" };
	const describe = ({ pathname, search }: URL): ProbeRequest => ({
		...{ address, port, protocol: "http", headers, timeoutMs, origin },
		...{ path: pathname + search, displayPath: pathname },
	});

	const redirect = ({ displayPath }: ProbeRequest, location: string) => {
		const base = origin + displayPath;
		const url = URL.canParse(location, base) ? new URL(location, base) : undefined;
		return url?.origin === origin ? describe(url) : undefined;
	};

	const prober = new Prober(nodeClock, (request, signal) => sendProbe(request, signal, noLink));
	return prober.probe({ key: "", request: () => describe(new URL(origin)), redirect }, "deployment");
}
