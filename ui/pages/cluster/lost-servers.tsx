import { removeServer } from "../../api/cluster.ts";
import { denialFor } from "../../api/permissions.ts";
import { liveServers } from "../../api/situation.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { CloseButton, Dialog, showDialog } from "../../components/dialog.tsx";
import { renderTags } from "../../components/facts.tsx";
import { notify } from "../../components/notices.tsx";
import { StateIcon } from "../../components/state.tsx";
import { formatTime } from "../../components/time.tsx";
import { linkTo } from "../../router.ts";
import type { LostServerInfo } from "../../situation.ts";
import { pluralize } from "../../words.ts";

/** Shows a server that has stopped responding, the services that ran on it, and what an operator can do about it. */
export function LostServerCard({
	server: { name, address, sinceMs, services, instances },
}: {
	readonly server: LostServerInfo;
}) {
	const denial = denialFor({ Resource: "operator", Access: "write" }).value;
	// A server can be forgotten only after autopilot has removed it.
	const removedServer = liveServers.value.value?.LostServers?.find(({ Name }) => Name === name);

	return (
		<div class="status-card critical">
			<div class="words">
				<StateIcon state="critical" isSilent />
				<h2>
					{name} stopped responding at {formatTime(sinceMs)}
				</h2>
				<p>
					Its address was {address}. {instances > 0 && `It ran ${pluralize(instances, "instance")}. `}
					Restart or replace it.
				</p>
				{services.length > 0 && <div class="actions">{renderTags(services, linkTo("services"))}</div>}
			</div>
			<div class="actions">
				<ReplaceButton name={name} />
				{removedServer !== undefined && (
					<Button
						isDanger
						denial={denial}
						label={`Forget ${name}`}
						onClick={() => confirmForgetServer(removedServer.ID, name)}
					>
						Forget…
					</Button>
				)}
			</div>
		</div>
	);
}

/** A button that shows instructions for replacing a lost server. */
export function ReplaceButton({ name }: { readonly name: string }) {
	const showInstructions = () =>
		showDialog(
			<Dialog title={`Replace ${name}`}>
				<p>Run this on a server. It prints the command that sets up a new server:</p>
				<Command text="disco cluster token create server" />
				<p>
					If the cluster was not created with <code>disco cluster init</code>, start the new server with the others’
					configuration instead.
				</p>
				<p>
					Start the lost services elsewhere. Then remove or forget {name} on the Cluster page, which clears the alarm.
				</p>
				<p class="actions">
					<CloseButton>Close</CloseButton>
				</p>
			</Dialog>,
		);

	return <Button onClick={showInstructions}>Replace the server…</Button>;
}

function confirmForgetServer(id: string, name: string): void {
	confirmAction({
		title: `Forget ${name}`,
		effect: `The cluster stops reporting ${name} and the services that ran on it. The server can still return.`,
		verb: "Forget",
		run: async () => {
			await removeServer(id);
			notify(`${name} was forgotten.`);
		},
	});
}
