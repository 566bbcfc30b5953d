//! Several conversations over one pair of streams. Each line begins with the number of its conversation.

use std::collections::HashMap;
use std::sync::Arc;

use futures::{StreamExt, stream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::lines::{Input, Output, QUEUE};
use super::{Program, conduct, talk};
use crate::consumer::ConsumerBuilder;
use crate::error::Result;

/// Passes each line to its conversation. Returns when the input and all conversations have ended.
pub(super) async fn route<F>(mut input: Input<'_>, output: &Output, program: &Arc<Program>, open: Arc<F>)
where
    F: Fn(&str) -> Result<ConsumerBuilder> + Send + Sync + 'static,
{
    output.send("multiplexed\n".to_owned()).await;
    let (mut routes, mut conversations, mut highest) = (HashMap::new(), JoinSet::new(), None);
    while let Some(mut line) = input.next().await {
        let (Ok(number), false) = (line.remove(0).parse::<u64>(), line.is_empty()) else { continue };
        while let Some(Ok(ended)) = conversations.try_join_next() {
            routes.remove(&ended);
        }
        if Some(number) > highest {
            highest = Some(number);
            let (route, mut lines) = mpsc::channel(QUEUE);
            routes.insert(number, route);
            let (shared, program, open) = (output.clone(), Arc::clone(program), Arc::clone(&open));
            conversations.spawn(async move {
                let input = stream::poll_fn(move |context| lines.poll_recv(context)).boxed();
                let (output, writing) = shared.numbered(number);
                let talking = talk(input, &output, program, move |url: &str| open(url));
                conduct(talking, &output, writing).await;
                shared.send(format!("{number} close\n")).await;
                number
            });
        }
        if line[0] == "close" {
            routes.remove(&number);
        } else if let Some(route) = routes.get(&number) {
            // A conversation takes its lines without waiting for its consumer, so this holds up no other one.
            let _ = route.send(line).await;
        }
    }
    drop(routes);
    // A reader that does not read must not keep the agent alive.
    let _ = tokio::time::timeout(2 * super::FAREWELL, conversations.join_all()).await;
}
