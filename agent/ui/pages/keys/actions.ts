import { messageOf } from "../../api/request.ts";
import { notify } from "../../components/notices.tsx";
import * as actions from "./editor/editor-actions.tsx";

/** Returns a handler that runs one of the dialogs for changes, and shows its error. */
export function withActions(run: (all: typeof actions) => unknown): () => void {
	return () => {
		Promise.resolve(actions)
			.then(run)
			.catch((error: unknown) => {
				notify(`This did not work: ${messageOf(error)}`);
			});
	};
}
