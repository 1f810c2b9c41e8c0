import { render } from 'preact';
import { App } from './app.tsx';
import { showTheme } from './theme.ts';
import { takeTokenFromAddress } from './token.ts';

takeTokenFromAddress();
// A new address pasted into a tab that shows the console loads no page.
addEventListener('hashchange', () => takeTokenFromAddress() && location.reload());
showTheme();
render(<App />, document.getElementById('app') ?? document.body);
