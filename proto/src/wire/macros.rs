//! Macros that declare types with a protobuf encoding.
//!
//! Owns: the code that is generated for each type. Keep it small, because there are hundreds of such types.
//! Must not know: what any value means.
//!
//! An entry that was added to a released type names its feature after its tag, as in `7 => poll: Option<Poll>`. The functions
//! that compute the required version are inline, so that they are compiled only for the types in commands and queries.

/// Makes a type that is a [`super::Wire`] message usable as a [`super::Field`].
#[macro_export]
macro_rules! wire_field {
    ($name:ident) => {
        impl $crate::wire::Field for $name {
            #[inline]
            fn requires(&self) -> $crate::version::Version {
                $crate::wire::Wire::required_version(self)
            }
            #[inline]
            fn holds_user(&self, test: $crate::wire::UserTest<'_>) -> bool {
                $crate::wire::Wire::names_user(self, test)
            }
            fn write(&self, tag: u32, buf: &mut Vec<u8>) {
                $crate::wire::write_message(tag, buf, self);
            }
            fn merge(
                slot: &mut Option<Self>,
                wire_type: ::prost::encoding::WireType,
                buf: &mut ::bytes::Bytes,
            ) -> Result<(), $crate::wire::WireError> {
                let content = $crate::wire::read_delimited(wire_type, buf)?;
                *slot = Some(<Self as $crate::wire::Wire>::decode_from(content)?);
                Ok(())
            }
            fn missing() -> Option<Self> {
                None
            }
        }
    };
}

/// A struct that is a protobuf message; each field names its tag.
#[macro_export]
macro_rules! wire_struct {
    ($(#[$meta:meta])* $vis:vis struct $name:ident { $($(#[$fmeta:meta])* $tag:literal $([$feature:ident])? => $field:ident : $ty:ty),* $(,)? }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs)] // fields whose name and type say it all
        $vis struct $name { $($(#[$fmeta])* pub $field: $ty),* }

        const _: () = assert!(
            $crate::wire::added::names_features(
                concat!(stringify!($name), " ", env!("CARGO_PKG_NAME")),
                &[$(stringify!($($feature)?)),*],
            ),
            concat!("a field was added to the released type ", stringify!($name), " without a feature; write `TAG [Feature] => ...`"),
        );

        impl $crate::wire::Wire for $name {
            #[inline]
            fn required_version(&self) -> $crate::version::Version {
                $crate::wire::added::highest(&[$(
                    $crate::wire::Field::requires(&self.$field),
                    $($crate::wire::added::if_set(&self.$field, $crate::feature::Feature::$feature),)?
                )*])
            }
            #[inline]
            fn names_user(&self, _test: $crate::wire::UserTest<'_>) -> bool {
                $(if $crate::wire::Field::holds_user(&self.$field, _test) {
                    return true;
                })*
                false
            }
            fn encode_to(&self, _buf: &mut Vec<u8>) {
                $($crate::wire::Field::write(&self.$field, $tag, _buf);)*
            }
            fn decode_from(mut bytes: ::bytes::Bytes) -> Result<Self, $crate::wire::WireError> {
                $(let mut $field: Option<$ty> = None;)*
                while let Some((tag, wire_type)) = $crate::wire::read_key(&mut bytes)? {
                    match tag {
                        $($tag => <$ty as $crate::wire::Field>::merge(&mut $field, wire_type, &mut bytes),)*
                        _ => $crate::wire::skip(tag, wire_type, &mut bytes),
                    }?;
                }
                Ok(Self {
                    $($field: $crate::wire::required($field, concat!(stringify!($name), ".", stringify!($field)))?),*
                })
            }
        }
        $crate::wire_field!($name);
    };
}

/// An enum that is a protobuf message with one field set, as a `oneof`.
#[macro_export]
macro_rules! wire_enum {
    ($(#[$meta:meta])* $vis:vis enum $name:ident { $($(#[$vmeta:meta])* $tag:literal $([$feature:ident])? => $variant:ident($ty:ty)),* $(,)? }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs)] // variants whose content is documented
        $vis enum $name { $($(#[$vmeta])* $variant($ty)),* }

        impl $crate::wire::Wire for $name {
            #[inline]
            fn required_version(&self) -> $crate::version::Version {
                match self {
                    $(Self::$variant(value) => {
                        <$ty as $crate::wire::Wire>::required_version(value)$(.max($crate::feature::Feature::$feature.version()))?
                    })*
                }
            }
            #[inline]
            fn names_user(&self, test: $crate::wire::UserTest<'_>) -> bool {
                match self {
                    $(Self::$variant(value) => <$ty as $crate::wire::Wire>::names_user(value, test),)*
                }
            }
            fn encode_to(&self, buf: &mut Vec<u8>) {
                match self {
                    $(Self::$variant(value) => $crate::wire::write_message($tag, buf, value),)*
                }
            }
            fn decode_from(mut bytes: ::bytes::Bytes) -> Result<Self, $crate::wire::WireError> {
                let mut value = None;
                while let Some((tag, wire_type)) = $crate::wire::read_key(&mut bytes)? {
                    match tag {
                        $($tag => {
                            let content = $crate::wire::read_delimited(wire_type, &mut bytes)?;
                            value = Some(Self::$variant(<$ty as $crate::wire::Wire>::decode_from(content)?));
                        })*
                        _ => $crate::wire::skip(tag, wire_type, &mut bytes)?,
                    }
                }
                value.ok_or($crate::wire::WireError::Missing(stringify!($name)))
            }
        }
        $crate::wire_field!($name);
    };
}

/// An enum of bare names, as a protobuf enum; codes start at 1 and an unknown one is refused.
#[macro_export]
macro_rules! wire_code {
    ($(#[$meta:meta])* $vis:vis enum $name:ident { $($(#[$vmeta:meta])* $code:literal $([$feature:ident])? => $variant:ident = $text:literal),* $(,)? }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[allow(missing_docs)] // variants whose name says it all
        $vis enum $name { $($(#[$vmeta])* $variant),* }

        impl $name {
            /// Every value, in the order of the codes.
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];
            /// The name clients see.
            #[must_use]
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $text),* }
            }
            /// The value with this name.
            #[must_use]
            pub fn parse(text: &str) -> Option<Self> {
                match text { $($text => Some(Self::$variant),)* _ => None }
            }
        }

        impl $crate::wire::Field for $name {
            #[inline]
            fn requires(&self) -> $crate::version::Version {
                $($(if *self == Self::$variant {
                    return $crate::feature::Feature::$feature.version();
                })?)*
                $crate::version::Version::FIRST
            }
            fn write(&self, tag: u32, buf: &mut Vec<u8>) {
                let code: u64 = match self { $(Self::$variant => $code),* };
                $crate::wire::write_varint(code, tag, buf);
            }
            fn merge(
                slot: &mut Option<Self>,
                wire_type: ::prost::encoding::WireType,
                buf: &mut ::bytes::Bytes,
            ) -> Result<(), $crate::wire::WireError> {
                *slot = Some(match $crate::wire::read_varint(wire_type, buf)? {
                    $($code => Self::$variant,)*
                    _ => return Err($crate::wire::WireError::Invalid(stringify!($name))),
                });
                Ok(())
            }
            fn missing() -> Option<Self> {
                None
            }
        }
    };
}
