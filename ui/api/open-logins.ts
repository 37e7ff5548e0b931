// A tab that is not loaded, as after Back or in a restored session, receives no message about a logout. So a token that
// a tab has stored is valid only while the browser still has the mark of its login, which a logout removes.

const tabKey = "disco-login";

/** The name has only 16 bits of the token, because a closed tab leaves its mark behind. */
function markName(secret: string): string {
	let hash = 0;
	for (let at = 0; at < secret.length; at++) hash = (hash * 31 + secret.charCodeAt(at)) & 0xffff;
	return `${tabKey} ${hash}`;
}

/** Lets this tab use the token until its next logout in any tab. */
export function openLogin(secret: string): void {
	const mark = localStorage.getItem(markName(secret)) ?? String(Math.random());
	localStorage.setItem(markName(secret), mark);
	sessionStorage.setItem(tabKey, mark);
}

export function isLoginOpen(secret: string): boolean {
	const mark = localStorage.getItem(markName(secret));
	return mark !== null && mark === sessionStorage.getItem(tabKey);
}

export function closeLogin(secret: string): void {
	localStorage.removeItem(markName(secret));
}
