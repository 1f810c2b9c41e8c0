import { useLayoutEffect, useState } from 'preact/hooks';
import { useRead } from './common/hooks.ts';
import { language, setLanguage, texts } from './common/language.ts';
import { currentToken, keepToken, TOKEN_REFUSED } from './common/token.ts';
import { Frame } from './frame.tsx';
import { Field } from './ui/forms.tsx';
import { Loaded } from './ui/notices.tsx';

const t = texts({
  needsToken: ["Streamkeeper's console needs its token", 'Streamkeeper 控制台需要令牌'],
  token: ['Token', '令牌'],
  where: [
    'The token is in the file whose path was printed at startup. A generated token changes on every start.',
    '令牌在命令启动时给出的文件中。随机生成的令牌在每次启动时都会改变。',
  ],
  refused: ['The last token was refused.', '上一个令牌被拒绝。'],
  enter: ['Open', '打开'],
});

export function App() {
  const [needsToken, setNeedsToken] = useState(false);
  useLayoutEffect(() => {
    const refused = () => setNeedsToken(true);
    addEventListener(TOKEN_REFUSED, refused);
    return () => removeEventListener(TOKEN_REFUSED, refused);
  }, []);
  return needsToken ? <TokenForm onGiven={() => setNeedsToken(false)} /> : <Admitted />;
}

function Admitted() {
  const about = useRead('about', {});
  const [shown, setShown] = useState(language());
  const switchLanguage = () => {
    setLanguage(shown === 'en' ? 'zh' : 'en');
    setShown(language());
  };
  useLayoutEffect(() => {
    document.documentElement.lang = shown;
  }, [shown]);
  return <Loaded reading={about}>{(data) => <Frame about={data} onLanguage={switchLanguage} />}</Loaded>;
}

function TokenForm({ onGiven }: { onGiven(): void }) {
  return (
    <main class="door">
      <form
        class="card stack"
        onSubmit={(event) => {
          event.preventDefault();
          keepToken(`${new FormData(event.currentTarget).get('token')}`);
          onGiven();
        }}
      >
        <h1>{t.needsToken}</h1>
        {currentToken() !== null && (
          <p class="notice bad" role="alert">
            {t.refused}
          </p>
        )}
        <Field label={t.token} hint={t.where}>
          <input name="token" type="password" autocomplete="off" required ref={(input) => input?.focus()} />
        </Field>
        <button type="submit" class="primary">
          {t.enter}
        </button>
      </form>
    </main>
  );
}
