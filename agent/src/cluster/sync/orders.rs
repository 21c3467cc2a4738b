//! Sends and receives orders for instances of another host. This module treats an order as bytes; only the sender and
//! the receiver know its meaning.
//!
//! | path | takes, answers |
//! |---|---|
//! | `POST /order` | takes an order for an instance of the receiving host; answers with its progress until it ends |
//! | `POST /support` | takes what the support archive should hold; answers with the archive of the receiving host |

use super::{Handle, LinkError, client::Link};
use axum::response::Response;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use hyper::body::Incoming;
use rocketmq_agent_domain::vocabulary::HostName;
use std::sync::Arc;

/// Accepts an order from the given host.
pub type TakesOrders = Arc<dyn Fn(HostName, Bytes) -> BoxFuture<'static, Response> + Send + Sync>;

impl Handle {
    /// Sends an order to another host. The answer reports its progress in parts. If the order cannot begin, the answer
    /// ends the request.
    ///
    /// # Errors
    /// The host refused the order. [`LinkError::Older`] if its agent does not accept orders from other hosts.
    pub async fn order(&self, host: &HostName, order: Bytes) -> Result<Incoming, LinkError> {
        Link::new(host.clone(), Arc::clone(&self.book)).follow("/order", order).await
    }

    /// Asks another host for its support archive.
    ///
    /// # Errors
    /// The host does not answer. [`LinkError::Older`] if its agent does not know the request.
    pub async fn support(&self, host: &HostName, wanted: Bytes) -> Result<Incoming, LinkError> {
        Link::new(host.clone(), Arc::clone(&self.book)).follow("/support", wanted).await
    }
}
