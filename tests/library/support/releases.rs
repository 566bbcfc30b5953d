//! Ends holds in tests that are about something else.

use hollowcast::Operator;
use hollowcast::internal::loader::VersionName;
use hollowcast::operator::OperatorOutcome;
use hollowcast::rollout::Staging;

/// Declares the newest version good, and releases everyone.
pub(crate) async fn release_newest(operator: &mut Operator) -> OperatorOutcome {
    let newest = operator.resolve(VersionName::Latest).await.unwrap();
    operator.unpin_at("", newest, Staging::ByPolicy).await.unwrap()
}
