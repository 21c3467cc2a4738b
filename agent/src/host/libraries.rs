//! Whether this host can load a shared library: its page size, and the versions of symbols in its own libraries. It reads
//! ELF files and loads none.

use crate::host::untrusted::paths;
use elf::{
    ElfBytes, ParseError, abi,
    endian::AnyEndian,
    gnu_symver::{VerDefIterator, VerNeedIterator},
    section::SectionHeader,
    string_table::StringTable,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    env::consts::ARCH,
};

/// What a shared library needs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Needs {
    /// The largest page size in bytes that its segments are aligned for.
    pub page_size: u64,
    /// Versions of symbols, such as `GLIBC_2.30`, by the library that must have them.
    pub versions: BTreeMap<String, BTreeSet<String>>,
}

type Elf<'a> = ElfBytes<'a, AnyEndian>;

/// Returns what a library needs; `None` if it is for another processor.
///
/// # Errors
/// It is no ELF file.
pub fn needs(library: &[u8]) -> Result<Option<Needs>, ParseError> {
    let elf = Elf::minimal_parse(library)?;
    if elf.ehdr.e_machine != if ARCH == "aarch64" { abi::EM_AARCH64 } else { abi::EM_X86_64 } {
        return Ok(None);
    }
    let loaded = elf.segments().into_iter().flatten().filter(|segment| segment.p_type == abi::PT_LOAD);
    let mut needs = Needs { page_size: loaded.map(|it| it.p_align).min().unwrap_or(u64::MAX), ..Needs::default() };
    let Some((header, data, names)) = section(&elf, ".gnu.version_r")? else { return Ok(Some(needs)) };
    for (file, versions) in VerNeedIterator::new(elf.ehdr.endianness, elf.ehdr.class, header.sh_info.into(), 0, data) {
        let of_file = needs.versions.entry(names.get(file.vn_file as usize)?.to_owned()).or_default();
        for version in versions {
            of_file.insert(names.get(version.vna_name as usize)?.to_owned());
        }
    }
    Ok(Some(needs))
}

/// Returns the versions that a library of this host has, such as `libc.so.6`; `None` if it is not in a usual folder.
pub fn versions_of(name: &str) -> Option<BTreeSet<String>> {
    let of_debian = format!("lib/{ARCH}-linux-gnu");
    let mut places =
        ["/usr", ""].into_iter().flat_map(|top| [&*of_debian, "lib64"].map(|it| format!("{top}/{it}/{name}")));
    let library = places.find_map(|path| paths::read(path).ok())?;
    let elf = Elf::minimal_parse(&library).ok()?;
    let (header, data, names) = section(&elf, ".gnu.version_d").ok()??;
    let defined = VerDefIterator::new(elf.ehdr.endianness, elf.ehdr.class, header.sh_info.into(), 0, data);
    Some(
        defined
            .filter_map(|(_, mut words)| Some(names.get(words.next()?.vda_name as usize).ok()?.to_owned()))
            .collect(),
    )
}

/// A section's header and content, and the strings that it refers to.
type Section<'a> = (SectionHeader, &'a [u8], StringTable<'a>);

fn section<'a>(elf: &Elf<'a>, name: &str) -> Result<Option<Section<'a>>, ParseError> {
    let (Some(header), Some(all)) = (elf.section_header_by_name(name)?, elf.section_headers()) else { return Ok(None) };
    let names = elf.section_data_as_strtab(&all.get(header.sh_link as usize)?)?;
    Ok(Some((header, elf.section_data(&header)?.0, names)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn this_host_has_what_its_own_shell_needs() {
        let needs = needs(&fs::read("/bin/sh").unwrap()).unwrap().unwrap();
        let (wanted, there) = (&needs.versions["libc.so.6"], versions_of("libc.so.6").unwrap());
        assert!(!wanted.is_empty() && wanted.is_subset(&there) && needs.page_size >= 4096, "{needs:?}");
        assert!(super::needs(b"no library").is_err() && versions_of("libnone.so.1").is_none());
    }
}
