import type { ComponentChildren } from "preact";
import { notify } from "./notices.tsx";

interface ButtonProps {
	readonly children: ComponentChildren;
	/** Performs the action. Omit it for a form's submit button. */
	readonly onClick?: () => void;
	/**
	 * The reason why the button is disabled (see `denialFor`), or undefined if it is enabled. A disabled button stays
	 * visible and focusable, and shows the reason in its tooltip and when it is pressed.
	 */
	readonly denial?: string | undefined;
	/** The name for screen readers, if the text alone is not clear. */
	readonly label?: string;
	/** The key that presses the button, such as `e`. The list of shortcuts shows it. */
	readonly shortcut?: string;
	readonly isPrimary?: boolean;
	/** Marks a destructive action. */
	readonly isDanger?: boolean;
	/** Makes the button fit in a list row. */
	readonly isSmall?: boolean;
}

/** A button for an action, which may be disabled with a reason. */
export function Button({
	children,
	onClick,
	denial,
	label,
	shortcut,
	isPrimary = false,
	isDanger = false,
	isSmall = false,
}: ButtonProps) {
	const handleClick = (event: Event) => {
		if (denial === undefined) return onClick?.();
		event.preventDefault();
		notify(denial);
	};

	const variant = isPrimary ? "primary" : isDanger ? "plain danger" : "";
	return (
		<button
			type={onClick === undefined ? "submit" : "button"}
			class={`${variant} ${isSmall ? "small" : ""}`}
			aria-disabled={denial !== undefined}
			aria-keyshortcuts={shortcut}
			aria-label={label}
			title={denial}
			onClick={handleClick}
		>
			{children}
		</button>
	);
}
