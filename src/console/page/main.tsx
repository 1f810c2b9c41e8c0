import { render } from 'preact';
import { App } from './app.tsx';
import { currentAddress } from './common/address.ts';
import { initialResults } from './common/initial-results.ts';
import { takeTokenFromAddress } from './common/token.ts';
import { loadOtherPages } from './deferred-page.tsx';
import { showTheme } from './theme.ts';

/** After the overview has loaded, and before most users leave it. */
const PRELOAD_AFTER_MS = 1000;

takeTokenFromAddress();
// Pasting a URL with a new token into an open tab changes only the fragment, so reload explicitly.
addEventListener('hashchange', () => takeTokenFromAddress() && location.reload());
showTheme();
render(<App />, document.getElementById('app') ?? document.body);
initialResults.clear();
if (['', 'overview'].includes(currentAddress().view)) setTimeout(loadOtherPages, PRELOAD_AFTER_MS);
else void loadOtherPages();
