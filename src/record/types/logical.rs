//! Decimals, UUIDs, addresses and other types that are stored by their text.

use std::fmt::Display;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use super::converted::text;
use crate::record::Value;
use crate::record::private::{Mapped, Scalar, Scalars, Source};
use crate::record::scalar::problem;
use crate::schema::Logical;

/// Implements a type by its conversion to a scalar, and by the function that reads it.
macro_rules! scalar_type {
    ($(for[$($generics:tt)*])? type $own:ty, $stored:ident, $label:expr, $uses:expr, $scalar:expr, $read:expr $(, where $($bound:tt)+)?) => {
        const _: () = {
            use $crate::record::private::{Mapped, RecordBuilder, Scalar, Scalars, Shape, Source, Target, Uses};

            impl<$($($generics)*)?> $crate::record::Value for $own {
                const USES: Uses = $uses;

                fn shape() -> Shape {
                    Shape::Scalar($crate::schema::Type::$stored, $label)
                }

                fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
                    let scalar: fn(&Self) -> Mapped<Scalar<'static>> = $scalar;
                    $crate::record::types::times::write(scalar(self)?, to, out)
                }

                fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
                    let scalar: fn(&Self) -> Mapped<Scalar<'static>> = $scalar;
                    scalar(self).map(|value| values.push(value))
                }
            }

            impl<'s, $($($generics)*)?> $crate::record::Readable<'s> for $own $(where $($bound)+)? {
                fn read(from: Source<'s>) -> Mapped<Self> {
                    let read: fn(Source<'_>) -> Mapped<Self> = $read;
                    $crate::record::types::logical::findable(read(from)?, from)
                }
            }
        };
    };
}

pub(super) use scalar_type;

/// Refuses a value in a key or index that a search would miss, because the dataset has plain text in another spelling.
pub(super) fn findable<T: Value>(value: T, from: Source<'_>) -> Mapped<T> {
    if let Some(label) = from.node.lacking_label.as_ref().filter(|_| from.node.is_searched) {
        let (stored, mut own) = (from.text()?, Scalars::new());
        value.searched(&mut own)?;
        if matches!(&own[..], [Scalar::Text(own)] if own != stored)
            || matches!(&own[..], [Scalar::Decimal(own)] if own != stored)
        {
            return Err(problem(format_args!(
                "a search for {} would miss the plain text {stored:?}; publish the column with the logical type {label}, or \
                 read it as a String",
                own[0]
            )));
        }
    }
    Ok(value)
}

#[expect(clippy::unnecessary_wraps, reason = "other conversions can fail")]
fn displayed(value: &impl Display) -> Mapped<Scalar<'static>> {
    Ok(Scalar::Text(value.to_string().into()))
}

/// Reads a decimal from a text or a number, with the decimal places of its field.
fn decimal<T>(from: Source<'_>, parse: fn(&str) -> Option<T>) -> Mapped<T> {
    let stored = from.scalar()?;
    let text = if let Scalar::Text(text) = &stored { text.clone() } else { stored.to_string().into() };
    let spelled = match &from.node.label {
        _ if matches!(stored, Scalar::Text(_)) => Some(text.clone()),
        Some(label) if label.is_decimal() => label.normalized(&text).ok(),
        _ => None,
    };
    let value =
        spelled.and_then(|text| parse(&text)).or_else(|| parse(&Logical::AnyDecimal.normalized(&text).ok()?));
    value.ok_or_else(|| stored.is_no::<T>())
}

macro_rules! decimal_type {
    ($own:ty, $parse:expr) => {
        scalar_type!(type $own, Text, Some(Logical::AnyDecimal), Uses::ALL,
            |value| Ok(Scalar::Decimal(value.to_string())), |from| decimal(from, $parse));
    };
}

decimal_type!(i128, |text| text.parse().ok());
decimal_type!(u128, |text| text.parse().ok());
#[cfg(feature = "rust_decimal")]
decimal_type!(rust_decimal::Decimal, |text| Self::from_str_exact(text).ok());

scalar_type!(type char, Text, None, Uses::ALL, displayed, text::read);
scalar_type!(type SocketAddr, Text, None, Uses::UNORDERED, displayed, text::read);
#[cfg(feature = "uuid")]
scalar_type!(type uuid::Uuid, Text, Some(Logical::Uuid), Uses::ALL, displayed, text::read);

/// Refuses an IPv4 address in the form of IPv6, because it is stored as IPv4.
fn unmapped(address: IpAddr, value: &impl Display) -> Mapped<Scalar<'static>> {
    if address.to_canonical() != address {
        return Err(problem(format_args!(
            "{value} would return as IPv4; convert it with `IpAddr::to_canonical`"
        )));
    }
    displayed(value)
}

scalar_type!(type IpAddr, Text, Some(Logical::Ip), Uses::ALL, |value| unmapped(*value, value), text::read);
scalar_type!(type Ipv4Addr, Text, Some(Logical::Ip), Uses::ALL, displayed, text::read);
scalar_type!(type Ipv6Addr, Text, Some(Logical::Ip), Uses::ALL, displayed, |from| Ok(match text::read(from)? {
    IpAddr::V4(address) => address.to_ipv6_mapped(),
    IpAddr::V6(address) => address,
}));

#[cfg(feature = "ipnet")]
macro_rules! network_types {
    ($($own:ty),+) => {$(
        scalar_type!(type $own, Text, Some(Logical::Network), Uses::ALL, |value| match value.trunc() == *value {
            true => unmapped(ipnet::IpNet::addr(&(*value).into()), value),
            false => Err(problem(format_args!("{value} has host bits; call `trunc`, or use #[hollowcast(text)]"))),
        }, text::read);
    )+};
}

#[cfg(feature = "ipnet")]
network_types!(ipnet::IpNet, ipnet::Ipv4Net, ipnet::Ipv6Net);
