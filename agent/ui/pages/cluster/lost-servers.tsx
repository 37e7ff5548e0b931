import type { LostServer } from "../../../../lib/api/index.ts";
import { removeServer } from "../../api/cluster.ts";
import { refusalOf } from "../../api/rights.ts";
import { askFor } from "../../parts/action.tsx";
import { Button } from "../../parts/button.tsx";
import { notify } from "../../parts/notices.tsx";

/** Shows the failed servers that autopilot removed, with the services that ran on them. */
export function LostServers({ servers }: { readonly servers: readonly LostServer[] }) {
	const refusal = refusalOf({ Resource: "operator", Access: "write" }).value;
	return (
		<>
			{servers.map((server) => (
				<div class="notice critical" role="alert" key={server.ID}>
					<p>
						The server {server.Name} failed, and was removed on {new Date(server.Removed).toLocaleString()}.{" "}
						{server.Services.length > 0 && `These services ran on it: ${server.Services.join(", ")}. `}
						Start it again, or forget it if it will not return.
					</p>
					<Button refusal={refusal} label={`Forget ${server.Name}`} onClick={() => askToForget(server)}>
						Forget
					</Button>
				</div>
			))}
		</>
	);
}

function askToForget({ ID: id, Name: name }: LostServer): void {
	askFor({
		title: `Forget ${name}`,
		effect: `The cluster stops reporting ${name} and the services that ran on it. The server can still return.`,
		verb: "Forget",
		run: async () => {
			await removeServer(id);
			notify(`${name} is forgotten.`);
		},
	});
}
