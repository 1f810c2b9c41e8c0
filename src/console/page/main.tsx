import { render } from 'preact';
import { App } from './app.tsx';
import { takeTokenFromAddress } from './common/token.ts';
import { showTheme } from './theme.ts';

takeTokenFromAddress();
// A new address pasted into a tab that shows the console loads no page.
addEventListener('hashchange', () => takeTokenFromAddress() && location.reload());
showTheme();
render(<App />, document.getElementById('app') ?? document.body);
