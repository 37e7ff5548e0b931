import { denialBeforeName, denialOfDeletion } from "../../api/permissions.ts";
import { Button } from "../../components/button.tsx";
import { withActions } from "./actions.ts";

interface MoveActionsProps {
	/** A key or a folder. */
	readonly name: string;
	/** The reason why the user may not write to it, or undefined. */
	readonly denial: string | undefined;
}

/** The menu items that keys and folders have in common. */
export function MoveActions({ name, denial }: MoveActionsProps) {
	return (
		<>
			<Button
				shortcut="c"
				denial={denialBeforeName}
				onClick={withActions(({ promptForCopy }) => promptForCopy(name, false))}
			>
				Copy to…
			</Button>
			<Button denial={denial} onClick={withActions(({ promptForCopy }) => promptForCopy(name, true))}>
				Move to…
			</Button>
			<Button
				isDanger
				denial={denialOfDeletion(name)}
				onClick={withActions(({ confirmDelete }) => confirmDelete([name]))}
			>
				Delete…
			</Button>
		</>
	);
}
