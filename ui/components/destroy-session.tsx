import type { SessionLocks } from "../../protocol/api/index.ts";
import { denialFor } from "../api/permissions.ts";
import { sendWrite } from "../api/request.ts";
import { confirmAction } from "./action.tsx";
import { Button } from "./button.tsx";
import { notify } from "./notices.tsx";

const nanosecondsPerSecond = 1e9;

type Session = Pick<SessionLocks, "ID" | "Name" | "Node" | "Behavior" | "LockDelay">;

export function sessionTitle({ Name: name, ID: id }: Pick<Session, "ID" | "Name">): string {
	return name || id;
}

/** A button that destroys a session after a confirmation. */
export function DestroySession({ session }: { readonly session: Session }) {
	const { ID: id, Node: node, Behavior: behavior, LockDelay: delay } = session;
	const title = `Destroy session ${sessionTitle(session)}`;

	const confirmDestroy = () =>
		confirmAction({
			title,
			effect: `Ends the session on ${node}, which ${behavior === "delete" ? "deletes" : "releases"} its locked keys. The keys cannot be locked for ${delay / nanosecondsPerSecond} s.`,
			verb: "Destroy",
			run: async () => {
				await sendWrite("PUT", `v1/session/destroy/${id}`);
				notify(`The session ${sessionTitle(session)} has ended.`);
			},
		});

	return (
		<Button
			isSmall
			isDanger
			denial={denialFor({ Resource: "session", Access: "write", Segment: node }).value}
			label={title}
			onClick={confirmDestroy}
		>
			Destroy session…
		</Button>
	);
}
