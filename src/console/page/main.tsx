import { render } from 'preact';
import { App } from './app.tsx';
import { takeTokenFromAddress } from './token.ts';

takeTokenFromAddress();
render(<App />, document.getElementById('app') ?? document.body);
