import { Button } from "../../components/button.tsx";
import { settings } from "../../settings.ts";
import { withActions } from "./actions.ts";

interface MoveActionsProps {
	/** A key or a folder. */
	readonly name: string;
	/** The reason why the user may not write to it, or undefined. */
	readonly denial: string | undefined;
}

/** The menu items that keys and folders have in common. */
export function MoveActions({ name, denial }: MoveActionsProps) {
	// Copying needs write permission for the destination, which the user has not entered yet. So it is disabled only if
	// the whole UI is read-only.
	const copyDenial = settings.readOnly || undefined;

	return (
		<>
			<Button shortcut="c" denial={copyDenial} onClick={withActions(({ promptForCopy }) => promptForCopy(name, false))}>
				Copy to…
			</Button>
			<Button denial={denial} onClick={withActions(({ promptForCopy }) => promptForCopy(name, true))}>
				Move to…
			</Button>
			<Button isDanger denial={denial} onClick={withActions(({ confirmDelete }) => confirmDelete([name]))}>
				Delete…
			</Button>
		</>
	);
}
