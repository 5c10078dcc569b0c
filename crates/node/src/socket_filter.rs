//! Instructions of classic BPF, with which the kernel drops messages before a socket gets them.
//!
//! <https://docs.kernel.org/networking/filter.html>

use socket2::SockFilter;

/// Loads from these offsets give details of the packet instead of its bytes.
const EXTENSIONS: u32 = 0xffff_f000;
pub(crate) const PROTOCOL: u32 = EXTENSIONS;
pub(crate) const PACKET_TYPE: u32 = EXTENSIONS + 4;
/// Finds the netlink attribute of the type X, starting at the offset A.
pub(crate) const FIND_ATTRIBUTE: u32 = EXTENSIONS + 12;

/// An operation with the registers A and X. Loads are big-endian.
#[derive(Debug, Clone, Copy)]
#[repr(u16)]
pub(crate) enum Operation {
    SetA = 0x00,
    SetX = 0x01,
    CopyAToX = 0x07,
    LoadWord = 0x20,
    LoadHalfWord = 0x28,
    LoadByte = 0x30,
    LoadWordAfterX = 0x40,
    LoadHalfWordAfterX = 0x48,
    SetXToIpv4HeaderLength = 0xb1,
}

/// A comparison of the register A with a constant.
#[derive(Debug, Clone, Copy)]
#[repr(u16)]
pub(crate) enum Test {
    Equals = 0x15,
    HasAnyBit = 0x45,
}

/// Where a program continues.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Target {
    Next,
    Skip(u8),
    Accept,
    Drop,
}

/// A step of a program.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Instruction {
    Run(Operation, u32),
    /// Continues at the first target if the test holds, and otherwise at the second.
    Jump(Test, u32, Target, Target),
}

/// Translates a program of at most 255 instructions. A message is accepted if the program ends.
pub(crate) fn assemble(program: &[Instruction]) -> Vec<SockFilter> {
    const RETURN: u16 = 0x06;
    let translate = |(instruction, following): (&Instruction, u8)| {
        let distance = |target| match target {
            Target::Next => 0,
            Target::Skip(count) => count,
            Target::Accept => following,
            Target::Drop => following + 1,
        };
        match *instruction {
            Instruction::Run(operation, value) => SockFilter::new(operation as u16, 0, 0, value),
            Instruction::Jump(test, value, yes, no) => {
                SockFilter::new(test as u16, distance(yes), distance(no), value)
            }
        }
    };
    let mut filter: Vec<_> = program.iter().rev().zip(0..u8::MAX).map(translate).collect();
    filter.reverse();
    filter.extend([u32::MAX, 0].map(|length| SockFilter::new(RETURN, 0, 0, length)));
    filter
}
