// SPDX-License-Identifier: Apache-2.0
// A chat whose answers continue through a reload and in other windows.
import {useChat} from '@ai-sdk/react';
import {StrictMode, useEffect, useState} from 'react';
import {createRoot} from 'react-dom/client';
import {Weir} from 'weir-client';
import {WeirChatTransport} from 'weir-client/ai';

const {url, apiKey} = await (await fetch('/weir.json')).json();
const saved = await (await fetch('/api/chat')).json();
const weir = new Weir({urls: url.split(','), urlOrder: 'listed', apiKey});
const transport = new WeirChatTransport({weir, user: 'guest'});

function Chat() {
    const [text, setText] = useState('Count to 200');
    const chat = useChat({id: saved.id, messages: saved.messages, transport,
        experimental_throttle: 50});
    const busy = chat.status === 'submitted' || chat.status === 'streaming';

    useEffect(() => transport.follow(chat), [chat]);

    /** @param {import('react').FormEvent} event */
    function send(event) {
        event.preventDefault();
        chat.sendMessage({text});
        setText('');
    }

    return <>
        {chat.messages.map(({id, role, parts}) => <p key={id} className={role}>
            {parts.map((part) => part.type === 'text' ? part.text : '')}
        </p>)}
        {chat.error && <p role="alert">{chat.error.message}</p>}
        <form onSubmit={send}>
            <input aria-label="Question" required value={text}
                onChange={(event) => setText(event.target.value)} />
            <button disabled={busy}>Send</button>
            <button type="button" disabled={!busy} onClick={chat.stop}>
                Stop
            </button>
        </form>
    </>;
}

createRoot(/** @type {HTMLElement} */ (document.getElementById('chat')))
    .render(<StrictMode><Chat /></StrictMode>);
