import { render } from 'preact';
import { App } from './app.tsx';
import { takeTokenFromAddress } from './common/token.ts';
import { showTheme } from './theme.ts';

takeTokenFromAddress();
// Pasting a URL with a new token into an open tab changes only the fragment, so reload explicitly.
addEventListener('hashchange', () => takeTokenFromAddress() && location.reload());
showTheme();
render(<App />, document.getElementById('app') ?? document.body);
