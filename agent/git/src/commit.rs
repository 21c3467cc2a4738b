//! Reads a file from a commit of a repository on this host.

use crate::GitError;
use gix::{ObjectId, open::Options};
use rocketmq_agent_domain::{language::Text, register::document::LONGEST};
use std::{fmt::Display, path::Path};

/// Returns the file from the branch, or None if the branch has no commit yet or the file does not exist.
pub fn committed(repository: &Path, branch: Option<&str>, path: &str) -> Result<Option<Vec<u8>>, GitError> {
    // Ignore the Git settings of this account and host: they must not influence how a file is read.
    let opened = gix::open_opts(repository, Options::isolated())
        .map_err(|error| failed(text!("it is not a Git repository", "它不是 Git 仓库"), &error))?;
    let id = match branch {
        Some(branch) => {
            let found = opened.try_find_reference(full_name(branch).as_str());
            match found.map_err(|error| failed(branch.into(), &error))? {
                Some(mut reference) => reference.peel_to_id().map_err(|error| failed(branch.into(), &error))?,
                None => return Err(no_branch(branch)),
            }
        }
        None => {
            let mut head = opened.head().map_err(|error| failed("HEAD".into(), &error))?;
            match head.try_peel_to_id().map_err(|error| failed("HEAD".into(), &error))? {
                Some(id) => id,
                None => return Ok(None),
            }
        }
    };
    file_in(&opened, id.detach(), path)
}

/// Returns the full name of a branch. Git would prefer a tag with the same short name.
pub(crate) fn full_name(branch: &str) -> String {
    if branch.starts_with("refs/") { branch.to_owned() } else { format!("refs/heads/{branch}") }
}

pub(crate) fn no_branch(branch: &str) -> GitError {
    GitError::Repository(text!("there is no branch {branch}", "没有分支 {branch}"))
}

/// Returns a file from a commit, or None if it does not exist.
pub(crate) fn file_in(opened: &gix::Repository, commit: ObjectId, path: &str) -> Result<Option<Vec<u8>>, GitError> {
    let commit = opened
        .find_commit(commit)
        .map_err(|error| failed(text!("cannot read its commit", "无法读取它的提交"), &error))?;
    let tree = commit.tree().map_err(|error| failed(text!("cannot read its files", "无法读取它的文件"), &error))?;
    let entry = tree.lookup_entry_by_path(path).map_err(|error| failed(path.into(), &error))?;
    let Some(entry) = entry else { return Ok(None) };
    let header = opened.find_header(entry.object_id()).map_err(|error| failed(path.into(), &error))?;
    if header.size() > LONGEST as u64 {
        return Err(GitError::Repository(text!("{path} is too long for a document", "{path} 超过了文档的最大长度")));
    }
    let object = entry.object().map_err(|error| failed(path.into(), &error))?;
    match object.kind.is_blob() {
        true => Ok(Some(object.detach().data)),
        false => Err(GitError::Repository(text!("{path} is not a file", "{path} 不是文件"))),
    }
}

fn failed(what: Text, error: &dyn Display) -> GitError {
    GitError::Repository(text!("{what}: {error}", "{what}：{error}"))
}
