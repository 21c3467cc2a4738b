//! What the agent asks a Git server for, in Git's own protocol: the commit of a branch, and that commit without its
//! history.

use crate::{
    GitError, Pipe, Wire,
    commit::{file_in, full_name, no_branch},
};
use gix::{
    ObjectId, Repository, Result, ThreadSafeRepository, create, hash, objs::find::Never, open, utils::progress::Discard,
};
use gix_pack::{Bundle, bundle::write};
use gix_protocol::{
    Handshake, LsRefsCommand,
    command::Feature,
    fetch::{self, Arguments, Context, Negotiate, Response, Shallow, Tags, negotiate},
    handshake::Ref,
    ls_refs::RefPrefixes,
    transport::{
        Protocol, Service,
        client::{
            Capabilities,
            git::{ConnectMode, blocking_io::Connection},
        },
    },
};
use rocketmq_agent_domain::register::document::LONGEST;
use std::{num::NonZeroU32, path::Path, sync::atomic::AtomicBool};

/// The most memory that one object of a commit may take, in bytes.
const LARGEST_OBJECT: usize = 64 << 20;

/// A `git-upload-pack` that has introduced itself.
pub struct Server<'r, W: Wire> {
    connection: Connection<Pipe<'r, W>, Pipe<'r, W>>,
    handshake: Handshake,
}

impl<'r, W: Wire> Server<'r, W> {
    pub fn greet(pipe: &Pipe<'r, W>) -> std::result::Result<Self, GitError> {
        let (mode, host) = (ConnectMode::Process, None::<(&str, _)>);
        let mut connection = Connection::new(pipe.clone(), pipe.clone(), Protocol::V2, "", host, mode, false);
        let nobody = |_| Ok(None);
        let mut handshake =
            gix_protocol::handshake(&mut connection, Service::UploadPack, nobody, Vec::new(), &mut Discard)?;
        if handshake.server_protocol_version != Protocol::V2 {
            handshake.capabilities = without_relative_depth(&handshake.capabilities)?;
        }
        Ok(Self { connection, handshake })
    }

    /// Returns the newest commit of a branch, or of HEAD; `None` if HEAD has none yet.
    pub fn newest(&mut self, branch: Option<&str>) -> std::result::Result<Option<ObjectId>, GitError> {
        match (self.commit(&branch.map_or_else(|| "HEAD".to_owned(), full_name))?, branch) {
            (None, Some(branch)) => Err(no_branch(branch)),
            (commit, _) => Ok(commit),
        }
    }

    /// Returns a file of a commit, which it downloads into an empty folder.
    pub fn file(
        &mut self,
        commit: ObjectId,
        path: &str,
        folder: &Path,
    ) -> std::result::Result<Option<Vec<u8>>, GitError> {
        file_in(&self.download(commit, folder)?, commit, path)
    }

    /// Returns the commit that a reference points to. Servers of the protocol's first version have listed all references
    /// by now.
    fn commit(&mut self, reference: &str) -> Result<Option<ObjectId>> {
        let refs = match self.handshake.refs.take() {
            Some(refs) => refs,
            None => {
                let mut prefixes = RefPrefixes::new();
                prefixes.extend([reference.into()]);
                let list = LsRefsCommand::new(Some(prefixes), &self.handshake.capabilities, agent());
                list.invoke_blocking(&mut self.connection, &mut Discard, false)?
            }
        };
        let found = refs.iter().map(Ref::unpack).find(|(name, ..)| *name == reference);
        Ok(found.and_then(|(_, commit, _)| commit).map(ToOwned::to_owned))
    }

    /// Downloads a commit without its history into an empty folder, which becomes a bare repository.
    fn download(&mut self, commit: ObjectId, folder: &Path) -> Result<Repository> {
        let (created, opened) = (create::Options::default(), open::Options::isolated());
        let repository = ThreadSafeRepository::init_opts(folder, create::Kind::Bare, created, opened)?;
        let packs = folder.join("objects/pack");
        let options = write::Options {
            thread_limit: Some(1),
            alloc_limit_bytes: Some(LARGEST_OBJECT),
            ..write::Options::default()
        };
        gix_protocol::fetch(
            &mut Wanted(commit),
            |pack, progress, interrupt| {
                let (into, none) = (Some(packs.as_path()), None::<Never>);
                Bundle::write_to_directory(pack, into, progress, interrupt, none, hash::Kind::Sha1, options)?;
                Ok(true)
            },
            Discard,
            &AtomicBool::new(false),
            Context {
                handshake: &mut self.handshake,
                transport: &mut self.connection,
                user_agent: agent(),
                trace_packetlines: false,
            },
            fetch::Options {
                shallow_file: folder.join("shallow"),
                shallow: &Shallow::DepthAtRemote(NonZeroU32::MIN),
                tags: Tags::None,
                reject_shallow_remote: false,
            },
        )?;
        Ok(repository.to_thread_local())
    }
}

/// gix-protocol 0.68 asks servers of the protocol's first version for everything that they can do. Among that is
/// `deepen-relative`, with which "one commit" means the whole history.
fn without_relative_depth(capabilities: &Capabilities) -> Result<Capabilities> {
    let names = capabilities.iter().map(|capability| capability.name().as_ref());
    let names: Vec<&[u8]> = names.filter(|name: &&[u8]| *name != b"deepen-relative").collect();
    let (kept, _) = Capabilities::from_bytes(&[b"\0", &names.join(&b' ')[..]].concat())?;
    Ok(kept)
}

fn agent() -> Feature {
    ("agent", Some(gix_protocol::agent("rocketmq-agent")))
}

/// Asks for one commit, and says that this host has nothing.
struct Wanted(ObjectId);

impl Negotiate for Wanted {
    fn mark_complete_and_common_ref(&mut self) -> Result<negotiate::Action> {
        Ok(negotiate::Action::MustNegotiate { remote_ref_target_known: vec![false] })
    }

    fn add_wants(&mut self, arguments: &mut Arguments, _: &[bool]) -> bool {
        if arguments.can_use_filter() {
            // Larger files cannot be cluster files.
            arguments.filter(&format!("blob:limit={}", LONGEST + 2));
        }
        arguments.want(self.0);
        true
    }

    fn one_round(
        &mut self,
        _: &mut negotiate::one_round::State,
        _: &mut Arguments,
        _: Option<&Response>,
    ) -> Result<(negotiate::Round, bool)> {
        let (haves_sent, in_vain, haves_to_send) = (0, 0, 0);
        let previous_response_had_at_least_one_in_common = false;
        let round =
            negotiate::Round { haves_sent, in_vain, haves_to_send, previous_response_had_at_least_one_in_common };
        Ok((round, true))
    }
}
