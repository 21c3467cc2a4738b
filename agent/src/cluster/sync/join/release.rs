//! The RocketMQ archive for a host that lacks it. In: the cluster file. Out: the bytes of the one archive that the file names, from a
//! given byte on (RFC 9110: Range 14.2, If-Range 13.1.5), and its checksum.

use crate::{
    config::cluster::Cluster,
    host::{untrusted, web::Refusal},
    rocketmq::distribution::{self, DistributionSource},
};
use axum::{
    body::{Body, Bytes},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
};
use futures_util::stream;
use rocketmq_agent_domain::language::Text;
use std::{
    fs::File,
    io::{self, Seek, SeekFrom},
    os::unix::fs::MetadataExt,
};
use tokio::io::AsyncReadExt;

const PIECE: usize = 64 << 10;

/// Opens the archive.
pub(super) fn archive(cluster: &Cluster, me: &str) -> Result<File, Refusal> {
    let no_archive = |why: Text| Refusal(StatusCode::CONFLICT, why);
    let Some(source) = &cluster.topology.source else {
        return Err(no_archive(text!("the cluster file names no rocketmq.source", "集群文件中没有写 rocketmq.source")));
    };
    let location = &source.location;
    match DistributionSource::parse(location) {
        DistributionSource::Archive(path) => untrusted::file(&path).map_err(|error| {
            no_archive(text!(
                "{me} cannot read {location}: {error}. Copy the archive to this host",
                "{me} 无法读取 {location}：{error}。请把归档复制到这台主机上"
            ))
        }),
        DistributionSource::Directory(_) => Err(no_archive(text!(
            "{location} is a folder on {me}, and only an archive can be fetched. Copy the folder to this host",
            "{location} 在 {me} 上是目录，而只能取归档。请把这个目录复制到这台主机上"
        ))),
        DistributionSource::Url(_) => {
            Err(no_archive(text!("{location} is no file of {me}", "{location} 不是 {me} 上的文件")))
        }
    }
}

/// Answers with the whole archive, or with what a transfer that broke off still lacks.
pub(super) async fn part(mut file: File, asked: &HeaderMap) -> Result<Response, Refusal> {
    let found = file.metadata().map_err(failed)?;
    let (total, tag) = (found.len(), format!("\"{:x}-{:x}-{:x}\"", found.len(), found.mtime(), found.mtime_nsec()));
    let text = |name| asked.get(name).and_then(|value| value.to_str().ok());
    let begin = text(header::RANGE).and_then(|range| range.strip_prefix("bytes=")?.strip_suffix('-')?.parse().ok());
    let begin: u64 = begin.filter(|_| text(header::IF_RANGE) == Some(&tag)).unwrap_or(0);
    if begin > 0 && begin >= total {
        let range = [(header::CONTENT_RANGE, format!("bytes */{total}"))];
        return Ok((StatusCode::RANGE_NOT_SATISFIABLE, range).into_response());
    }
    file.seek(SeekFrom::Start(begin)).map_err(failed)?;
    let pieces = stream::try_unfold(tokio::fs::File::from_std(file), |mut file| async {
        let mut piece = vec![0; PIECE];
        let length = file.read(&mut piece).await?;
        piece.truncate(length);
        Ok::<_, io::Error>((length > 0).then(|| (Bytes::from(piece), file)))
    });
    let headers = [(header::ETAG, tag), (header::CONTENT_LENGTH, (total - begin).to_string())];
    let body = Body::from_stream(pieces);
    Ok(match begin {
        0 => (headers, body).into_response(),
        _ => {
            let range = [(header::CONTENT_RANGE, format!("bytes {begin}-{}/{total}", total - 1))];
            (StatusCode::PARTIAL_CONTENT, headers, range, body).into_response()
        }
    })
}

/// Reads the whole archive, which takes a second.
pub(super) async fn sha256(file: File) -> Result<String, Refusal> {
    let read = tokio::task::spawn_blocking(move || distribution::sha256(file)).await;
    read.map_err(|gone| failed(io::Error::other(gone)))?.map_err(failed)
}

fn failed(error: io::Error) -> Refusal {
    Refusal(StatusCode::SERVICE_UNAVAILABLE, text!("the archive cannot be read: {error}", "归档无法读取：{error}"))
}
